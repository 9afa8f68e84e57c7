// It joins two features: apps opens the terminal, and jobs carries its input and output.
import { openAppShell } from "@pi-controller/apps/contract";
import {
  askPassword,
  type CustomCommand,
  contextFlag,
  type Mesh,
  readArguments,
  UsageError,
} from "@pi-controller/cli-kit";

const flags = {
  service: { value: "NAME", help: "The service, for an app that has several" },
  node: { value: "NODE", help: "The node, for an app that runs on several" },
  context: contextFlag,
} as const;

export const appShellCommand: CustomCommand = {
  summary: "Open a shell in one of an app's containers",
  description:
    "Asks for your password, and exits with the shell's exit code. To hang up, press Enter and then type ~ and a dot.",
  usage: "NAME [SERVICE]",
  flags,
  example: "wiki db",
  complete: async (values, words) => (words.length === 0 ? values.names("app") : []),
  async run(args, { env, terminal, withMesh }) {
    const { values, words } = readArguments(args, flags, 2);
    const [name, service = values.service] = words;
    if (name === undefined) throw new UsageError("Specify an app, as in: pictl apps shell wiki");
    const { columns } = terminal;
    if (!terminal.isInteractive || columns === undefined)
      throw new UsageError("pictl apps shell needs a terminal");
    const { initialSize, OPEN_TIMEOUT_MS, runSession, SESSION_OPTIONS } = await import(
      "@pi-controller/jobs/shell"
    );
    const use = async (mesh: Mesh): Promise<number> => {
      const node = values.node === undefined ? undefined : await mesh.names.id("node", values.node);
      const password = await askPassword({ env, terminal });
      const input = { name, node, service, password, ...initialSize(columns) };
      const session = await mesh.call(openAppShell, input, { timeoutMs: OPEN_TIMEOUT_MS });
      return runSession(session, mesh, terminal);
    };
    return withMesh(values.context, use, SESSION_OPTIONS);
  },
};
