// These join two features: apps starts the command, and jobs carries its input and output.
import { execInApp, runInApp } from "@pi-controller/apps/contract";
import {
  askPassword,
  type CommandEnvironment,
  type CustomCommand,
  contextFlag,
  exitCodes,
  type Mesh,
  readArguments,
  splitCommand,
  UsageError,
} from "@pi-controller/cli-kit";

const flags = {
  user: { value: "USER", short: "u", help: "Run as this user of the container" },
  workdir: { value: "PATH", short: "w", help: "Run in this folder of the container" },
  "no-tty": { short: "T", help: "Use pipes, even in a terminal" },
  node: { value: "NODE", help: "The node, for an app that runs on several" },
  context: contextFlag,
} as const;

const shared = {
  description:
    "Exits with the command's exit code. Redirected input and output are passed on unchanged.\n" +
    "Asks for your password; if the input is redirected, put it in PICTL_PASSWORD.",
  flags,
  complete: async (values, words) => (words.length === 0 ? values.names("app") : []),
} satisfies Partial<CustomCommand>;

export const appExecCommand: CustomCommand = {
  ...shared,
  summary: "Run a command in one of an app's running containers",
  usage: "NAME [SERVICE] -- COMMAND...",
  example: "wiki db -- pg_dump -U postgres",
  run: (args, environment) => run("exec", args, environment),
};

export const appRunCommand: CustomCommand = {
  ...shared,
  summary: "Run a command in a new, temporary container of an app",
  usage: "NAME [SERVICE] [-- COMMAND...]",
  example: "paperless webserver -- createsuperuser",
  run: (args, environment) => run("run", args, environment),
};

async function run(
  verb: "exec" | "run",
  args: readonly string[],
  { env, terminal, withMesh }: CommandEnvironment,
): Promise<number> {
  const split = splitCommand(args);
  const { values, words } = readArguments(split.own, flags, args.includes("--") ? 2 : Infinity);
  const [name, service, ...rest] = words;
  const command = [...rest, ...split.command];
  if (name === undefined || (verb === "exec" && command.length === 0))
    throw new UsageError(`Specify an app and a command, as in: pictl apps ${verb} wiki web -- ls -l`);
  // Otherwise the -u of `mysql -u root` would be taken for ours.
  if (rest.length > 0 && args.slice(-rest.length).some((word, index) => word !== rest[index]))
    throw new UsageError("Put -- in front of a command that has options");
  const { initialSize, OPEN_TIMEOUT_MS, runPiped, runSession, SESSION_OPTIONS } = await import(
    "@pi-controller/jobs/shell"
  );
  // A pseudo-terminal would corrupt binary data, such as a database's dump.
  const columns = terminal.isInteractive && values["no-tty"] !== true ? terminal.columns : undefined;
  const size = columns === undefined ? undefined : initialSize(columns);
  const use = async (mesh: Mesh): Promise<number> => {
    const node = values.node === undefined ? undefined : await mesh.names.id("node", values.node);
    const password = await askPassword({ env, terminal });
    const input = {
      name,
      node,
      service,
      command,
      password,
      size,
      user: values.user,
      workdir: values.workdir,
    };
    const session = await mesh.call(verb === "exec" ? execInApp : runInApp, input, {
      timeoutMs: OPEN_TIMEOUT_MS,
    });
    return size === undefined
      ? runPiped(session, mesh, terminal)
      : runSession(session, mesh, terminal, exitCodes.failed);
  };
  return withMesh(values.context, use, SESSION_OPTIONS);
}
