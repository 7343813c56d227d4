"""Compiles the source files of a target as one file.

The compiler spends most of its time on the headers and templates of absl,
protobuf, gRPC, CLI11 and nlohmann-json. In one file, it does that work once.
So the files of a target must not define the same name, not even in an unnamed
namespace.
"""

# With #line, errors and debuggers name the original files. g++ then takes them
# for headers, and would warn of their unnamed namespaces.
_JOIN = """
set -e
exec >"$1"
shift
echo '#ifndef __clang__
#pragma GCC diagnostic ignored "-Wsubobject-linkage"
#endif'
for file; do
  echo "#line 1 \\"$file\\""
  cat "$file"
done
"""

def _joined_source(ctx):
    ctx.actions.run_shell(
        arguments = [ctx.outputs.out.path] + [file.path for file in ctx.files.srcs],
        command = _JOIN,
        inputs = ctx.files.srcs,
        mnemonic = "JoinSources",
        outputs = [ctx.outputs.out],
        use_default_shell_env = True,
    )

joined_source = rule(
    implementation = _joined_source,
    attrs = {
        "out": attr.output(mandatory = True),
        "srcs": attr.label_list(allow_files = [".cc"]),
    },
)

def joined(name, srcs):
    """Replaces the .cc files among `srcs` by one file.

    Args:
      name: the name of the target.
      srcs: its source files.

    Returns:
      The new list of source files.
    """
    parts = [file for file in srcs if file.endswith(".cc")]
    if len(parts) < 2:
        return srcs
    out = name + ".joined.cc"
    joined_source(name = name + ".join", srcs = parts, out = out)
    return [out] + [file for file in srcs if file not in parts]
