"""Repositories for the libraries of installed Debian packages.

Each repository contains links to the headers of one package and a BUILD file
with upstream's target names. So Bazel compiles again after an upgrade of the
package.
"""

def _installed(package, include = [], links = {}, files = {}):
    return struct(
        # The Debian package to name when something is missing.
        package = package,
        # Headers or folders of headers below /usr/include.
        include = include,
        # Further links: path in the repository to absolute path.
        links = links,
        # Further files: path in the repository to a file in this folder.
        files = files,
    )

LIBRARIES = {
    "chart_js": _installed("libjs-chart.js", links = {
        "chart.min.js": "/usr/share/javascript/chart.js/chart.min.js",
    }),
    "cli11": _installed("libcli11-dev", ["CLI"]),
    "com_github_google_benchmark": _installed("libbenchmark-dev", ["benchmark"]),
    "com_github_grpc_grpc": _installed(
        "libgrpc++-dev",
        ["grpc", "grpc++", "grpcpp"],
        links = {"grpc_cpp_plugin": "/usr/bin/grpc_cpp_plugin"},
        files = {
            "bazel/BUILD.bazel": "empty.BUILD",
            "bazel/cc_grpc_library.bzl": "cc_grpc_library.bzl",
        },
    ),
    "com_google_googletest": _installed("libgmock-dev", ["gtest", "gmock"]),
    "com_google_protobuf": _installed(
        "libprotobuf-dev",
        ["google/protobuf"],
        links = {"protoc": "/usr/bin/protoc"},
    ),
    "libuv": _installed("libuv1-dev", ["uv.h", "uv"]),
    "libyaml": _installed("libyaml-dev", ["yaml.h"]),
    "ncurses": _installed("libncurses-dev", ["curses.h"]),
    "nlohmann_json": _installed("nlohmann-json3-dev", ["nlohmann"]),
    "openssl": _installed("libssl-dev", ["openssl"]),
    "prometheus_cpp": _installed(
        "prometheus-cpp-dev",
        ["prometheus"],
        files = {"core/BUILD.bazel": "prometheus_cpp_core.BUILD"},
    ),
    "rafthttp_libraft": _installed("libraft-dev", ["raft.h", "raft"]),
    "zlib": _installed("zlib1g-dev", ["zlib.h"]),
    "zstd": _installed("libzstd-dev", ["zstd.h"]),
}

def link_installed(ctx, target, name, package):
    """Links `target`, or names the Debian package that contains it."""
    if not ctx.path(target).exists:
        fail("%s is missing: apt-get install %s" % (target, package))
    ctx.symlink(target, name)

def _installed_library(ctx):
    name = ctx.attr.library
    library = LIBRARIES[name]
    for header in library.include:
        link_installed(ctx, "/usr/include/" + header, "include/" + header, library.package)
    for path, target in library.links.items():
        link_installed(ctx, target, path, library.package)
    for path, file in library.files.items():
        ctx.symlink(Label("//bazel/system:" + file), path)
    ctx.symlink(Label("//bazel/system:%s.BUILD" % name), "BUILD.bazel")
    ctx.file("WORKSPACE")

installed_library = repository_rule(
    implementation = _installed_library,
    attrs = {
        "library": attr.string(
            doc = "A name in LIBRARIES.",
            mandatory = True,
        ),
    },
    doc = "Headers and libraries of one Debian package.",
)
