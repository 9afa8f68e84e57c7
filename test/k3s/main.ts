import { basename } from "node:path";
import { runSnapshot, snapshotFlags } from "./cli/etcd-snapshot.ts";
import { agentFlags, serverFlags } from "./cli/flags.ts";
import { runKubectl } from "./cli/kubectl.ts";
import { readOptions } from "./cli/options.ts";
import { runToken, tokenFlags } from "./cli/tokens.ts";
import { runAgent } from "./kubelet/run-agent.ts";
import { FatalError, log, messageOf } from "./log.ts";
import { Machine } from "./machine.ts";
import { runServer } from "./server/run-server.ts";
import { VERSION } from "./version.ts";

const VERSION_TEXT = `k3s version ${VERSION}
This is a stand-in for K3s that tests use.`;

const HELP = `${VERSION_TEXT}

Commands: server, agent, token create|list|delete, kubectl, etcd-snapshot save|ls|delete, --version
`;

/** @returns exit code; undefined for what goes on running */
async function run(command: string | undefined, args: readonly string[]): Promise<number | undefined> {
  const { env } = process;
  const machine = new Machine(env);
  const graceMs = Number(env.K3S_STAND_IN_GRACE_MS ?? 40_000);
  switch (command) {
    case "server":
      await runServer(readOptions(args, serverFlags, machine, env), machine, { env, graceMs });
      return undefined;
    case "agent":
      await runAgent(readOptions(args, agentFlags, machine, env), machine, graceMs);
      return undefined;
    case "token":
      await runToken(readOptions(args, tokenFlags, machine, env), machine);
      return 0;
    case "etcd-snapshot":
      await runSnapshot(readOptions(args, snapshotFlags, machine, env), machine);
      return 0;
    case "kubectl":
      return runKubectl(args, machine, env);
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

const args = process.argv.slice(2);
const name = basename(process.argv[1] ?? "");
const [command, ...rest] = name === "kubectl" ? ["kubectl", ...args] : args;
// Arguments can be tokens: like K3s, it hides them from anyone who lists processes.
process.title = ["k3s", command].join(" ").trim();
for (const signal of ["SIGTERM", "SIGINT"] as const) process.on(signal, () => process.exit(0));
process.on("uncaughtException", (error) => {
  log.fatal(error.stack ?? error.message);
  process.exit(1);
});
run(command, rest).then(
  (code) => {
    if (code !== undefined) process.exit(code);
  },
  (error: unknown) => {
    log.fatal(error instanceof FatalError ? error.message : messageOf(error));
    process.exit(1);
  },
);
