import { type CustomCommand, contextFlag, readArguments, UsageError } from "@pi-controller/cli-kit";

const flags = {
  root: { help: "Run the shell as root, if the node allows that" },
  context: contextFlag,
} as const;

export const shellCommand: CustomCommand = {
  summary: "Open a terminal on a node",
  description:
    "Asks for your password, and exits with the shell's exit code. To hang up, press Enter and then type ~ and a dot.",
  usage: "NODE",
  flags,
  example: "kitchen",
  complete: (values) => values.names("node"),
  async run(args, environment) {
    const { values, words } = readArguments(args, flags);
    const [node] = words;
    if (node === undefined) throw new UsageError("Specify a node, as in: pictl shell kitchen");
    const { runShell, SESSION_OPTIONS } = await import("./run-shell.ts");
    const request = { node, asRoot: values.root ?? false };
    return environment.withMesh(
      values.context,
      (mesh) => runShell(request, mesh, environment),
      SESSION_OPTIONS,
    );
  },
};
