"""C++ rules with common settings: warnings, checks and common libraries."""

load("@rules_cc//cc:defs.bzl", _binary = "cc_binary", _library = "cc_library", _test = "cc_test")
load("//bazel:joined.bzl", "joined")

_COPTS = [
    "-std=c++20",
    # We catch the exceptions of std::thread and of the embedder, also in a
    # workspace that is built with -fno-exceptions.
    "-fexceptions",
]

_WARNINGS = [
    "-Wall",
    "-Wextra",
    "-Wextra-semi",
    "-Wimplicit-fallthrough",
    "-Wnon-virtual-dtor",
    "-Woverloaded-virtual",
    "-Wshadow",
    "-Wvla",
]

# googletest's macros cause these two warnings.
_TEST_WARNINGS = _WARNINGS + [
    "-Wno-shadow",
    "-Wno-unused-parameter",
]

# Most targets need these.
COMMON_DEPS = [
    "@com_google_absl//absl/status",
    "@com_google_absl//absl/status:statusor",
    "@com_google_absl//absl/strings",
    "@com_google_absl//absl/time",
]

_FEATURES = ["layering_check"]

def _copts(testonly):
    # A consumer chooses its own warnings. Ours would also apply to the headers
    # of its libraries.
    if native.repository_name() != "@":
        return _COPTS
    return _COPTS + (_TEST_WARNINGS if testonly else _WARNINGS)

def cc_library(name, srcs = [], testonly = False, deps = [], **kwargs):
    _library(
        name = name,
        srcs = joined(name, srcs),
        testonly = testonly,
        copts = _copts(testonly),
        features = _FEATURES,
        deps = COMMON_DEPS + deps,
        **kwargs
    )

def cc_binary(name, srcs = [], testonly = False, deps = [], **kwargs):
    _binary(
        name = name,
        srcs = joined(name, srcs),
        testonly = testonly,
        copts = _copts(testonly),
        features = _FEATURES,
        deps = COMMON_DEPS + deps,
        **kwargs
    )

def cc_test(
        name,
        srcs = None,
        size = "small",
        main = "@com_google_googletest//:gtest_main",
        deps = [],
        **kwargs):
    """Declares a test in `name`.cc that uses googletest's main function.

    Args:
      name: the name of the target.
      srcs: the source files; `name`.cc by default.
      size: as in Bazel, but small by default.
      main: the library with the main function; None if `srcs` contain one.
      deps: dependencies in addition to COMMON_DEPS.
      **kwargs: passed on to Bazel's cc_test.
    """
    _test(
        name = name,
        size = size,
        srcs = joined(name, srcs or [name + ".cc"]),
        copts = _copts(testonly = True),
        features = _FEATURES,
        deps = COMMON_DEPS + deps + ([main] if main else []) + select({
            "//bazel:is_tsan": ["//bazel:tsan_suppressions"],
            "//conditions:default": [],
        }),
        **kwargs
    )
