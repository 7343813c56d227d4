"""The repositories that MODULE.bazel does not take from a registry."""

load("//bazel/system:installed_library.bzl", "installed_library")
load("//bazel/system:linked_files.bzl", "linked_files")
load("//bazel/system:probe_parts.bzl", "probe_parts")

def _installed(_ctx):
    for library in ["chart_js", "rafthttp_libraft"]:
        installed_library(name = library, library = library)
    probe_parts(name = "probe_parts")
    linked_files(name = "rafthttp_rules", files = {"defs.bzl": "rules_of_modules.bzl"})

installed = module_extension(implementation = _installed)

_MISSING = """this part of rafthttp needs {module}. Add to your MODULE.bazel:

bazel_dep(name = "{module}", version = "...")
override_repo(use_extension("@rafthttp//bazel:extensions.bzl", "optional"), "{module}")
"""

def _missing_impl(ctx):
    fail(_MISSING.format(module = ctx.attr.module))

_missing = repository_rule(implementation = _missing_impl, attrs = {"module": attr.string()})

def _optional(_ctx):
    for module in ["grpc", "prometheus-cpp"]:
        _missing(name = module, module = module)

optional = module_extension(implementation = _optional)
