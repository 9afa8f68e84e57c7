import { basename } from "node:path";
import { runAgent } from "./agent/run-agent.ts";
import { BUNDLED_PROGRAMS, runBundled } from "./cli/bundled-programs.ts";
import { runSnapshot, snapshotFlags } from "./cli/etcd-snapshot.ts";
import { agentFlags, serverFlags } from "./cli/flags.ts";
import { readOptions } from "./cli/options.ts";
import { runToken, tokenFlags } from "./cli/tokens.ts";
import { stopComponents } from "./component.ts";
import { FatalError, log, messageOf } from "./log.ts";
import { Machine } from "./machine.ts";
import { runServer } from "./server/run-server.ts";
import { VERSION } from "./version.ts";

const VERSION_TEXT = `k3s version ${VERSION}
This is a stand-in for K3s that tests use.`;

const HELP = `${VERSION_TEXT}

Commands: server, agent, token create|rotate, etcd-snapshot save|ls|delete, kubectl, ctr, --version
`;

/** @returns the exit code; undefined for a command that keeps running */
async function run(command: string | undefined, args: readonly string[]): Promise<number | undefined> {
  const { env } = process;
  const machine = new Machine(env);
  switch (command) {
    case "server":
      return runServer(readOptions(args, serverFlags, machine, env), machine);
    case "agent":
      await runAgent(readOptions(args, agentFlags, machine, env), machine);
      return undefined;
    case "token":
      await runToken(readOptions(args, tokenFlags, machine, env), machine);
      return 0;
    case "etcd-snapshot":
      await runSnapshot(readOptions(args, snapshotFlags, machine, env), machine);
      return 0;
    case "kubectl":
    case "ctr":
      return runBundled(command, args, machine);
    case "--version":
    case "-v":
      console.log(VERSION_TEXT);
      return 0;
    case undefined:
    case "help":
    case "--help":
      console.log(HELP);
      return 0;
    default:
      throw new FatalError(`No help topic for '${command}'`);
  }
}

function exit(code: number): void {
  void stopComponents().then(() => process.exit(code));
}

const args = process.argv.slice(2);
const link = BUNDLED_PROGRAMS.find((name) => name === basename(process.argv[1] ?? ""));
const [command, ...rest] = link === undefined ? args : [link, ...args];
// Arguments can be tokens, so K3s hides them from the process list.
process.title = ["k3s", command].join(" ").trim();
for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => exit(0));
// The process that read the log is gone. Logging that would only fail again.
process.stderr.on("error", () => exit(1));
process.on("uncaughtException", (error) => {
  log.fatal(error instanceof FatalError ? error.message : (error.stack ?? error.message));
  exit(1);
});
run(command, rest).then(
  (code) => {
    if (code !== undefined) exit(code);
  },
  (error: unknown) => {
    log.fatal(messageOf(error));
    exit(1);
  },
);
