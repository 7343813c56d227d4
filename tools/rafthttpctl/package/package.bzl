"""Packages rafthttpctl as one static program."""

def _optimize_impl(settings, _attr):
    return {
        "//command_line_option:compilation_mode": "opt",
        # Warnings differ with optimization and between processors.
        "//command_line_option:copt": [
            option
            for option in settings["//command_line_option:copt"]
            if option != "-Werror"
        ],
    }

_optimize = transition(
    implementation = _optimize_impl,
    inputs = ["//command_line_option:copt"],
    outputs = [
        "//command_line_option:compilation_mode",
        "//command_line_option:copt",
    ],
)

def _package_impl(ctx):
    # arm64.sh sets it.
    architecture = ctx.var.get("architecture", "amd64")
    archives = [
        library.static_library or library.pic_static_library
        for input in ctx.attr.library[0][CcInfo].linking_context.linker_inputs.to_list()
        for library in input.libraries
    ]
    program = ctx.actions.declare_file("static/rafthttpctl")
    libraries = ctx.actions.declare_file("static/libraries.txt")
    ctx.actions.run(
        arguments = [architecture] + [file.path for file in [program, libraries] + archives],
        executable = ctx.executable._link,
        inputs = archives,
        mnemonic = "StaticLink",
        outputs = [program, libraries],
        use_default_shell_env = True,
    )
    name = "rafthttpctl-%s-linux-%s" % (ctx.attr.version, architecture)
    outputs = [
        ctx.actions.declare_file(file)
        for file in [
            name + ".tar.gz",
            name + ".image.tar",
            "rafthttpctl.deb",
            "rafthttpctl.tar.gz",
            "SHA256SUMS",
        ]
    ]
    inputs = [program, libraries, ctx.file._license]
    ctx.actions.run(
        arguments = [architecture, ctx.attr.version, outputs[0].dirname] +
                    [file.path for file in inputs],
        executable = ctx.executable._package,
        inputs = inputs,
        mnemonic = "Package",
        outputs = outputs,
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset(outputs + [program]))]

def _script(name):
    return attr.label(
        allow_single_file = True,
        cfg = "exec",
        default = "//tools/rafthttpctl/package:" + name,
        executable = True,
    )

static_package = rule(
    implementation = _package_impl,
    attrs = {
        "library": attr.label(cfg = _optimize, doc = "Contains main.", mandatory = True),
        "version": attr.string(mandatory = True),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
        "_license": attr.label(allow_single_file = True, default = "//:LICENSE"),
        "_link": _script("link.sh"),
        "_package": _script("package.sh"),
    },
    doc = "Links with Debian's static libraries, and writes the files of docs/install.md.",
)
