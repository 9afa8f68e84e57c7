import {
  ArgumentsError,
  type CustomCommand,
  contextFlag,
  readArguments,
  readDuration,
  requireUnit,
  splitCommand,
  UsageError,
} from "@pi-controller/cli-kit";
import { acquireLock, releaseLock, renewLock } from "../contract/index.ts";
import { DEFAULT_TTL_MS, MAX_TTL_MS, MIN_TTL_MS } from "../limits.ts";

const flags = {
  ttl: { value: "DURATION", help: "How long the lock stays held after its holder dies (default 15s)" },
  wait: { value: "DURATION", help: "Give up after this time; 0 tries once (default: wait forever)" },
  holder: { value: "TEXT", help: "The holder's name that others see (default: this machine's name)" },
  cluster: { value: "NAME", help: "Keep the lock in a Kubernetes Lease of this cluster" },
  context: contextFlag,
} as const;

export const lockCommand: CustomCommand = {
  summary: "Run a command on this machine while holding a lock",
  description:
    "The command gets the fencing token in PI_CONTROLLER_FENCING_TOKEN. If the lock cannot be renewed, the command is " +
    "stopped before anyone else can acquire the lock. pictl exits with the command's code; with 6 if the lock was held or lost; " +
    "or with 3 if the mesh or a majority of its voters did not respond.",
  usage: "NAME",
  trailing: "-- COMMAND [ARGUMENT...]",
  flags,
  example: "deploy -- ./deploy.sh production",
  async run(args, environment) {
    const { command, own } = splitCommand(args);
    const { values, words } = readArguments(own, flags);
    const [[name], [program, ...programArgs]] = [words, command];
    if (name === undefined) throw new ArgumentsError("The lock name is missing");
    if (program === undefined) throw new ArgumentsError("The command is missing: put it after --");
    const ttlMs = durationOf("ttl", values.ttl) ?? DEFAULT_TTL_MS;
    if (ttlMs < MIN_TTL_MS || ttlMs > MAX_TTL_MS) {
      throw new UsageError(`--ttl must be from ${MIN_TTL_MS / 1_000}s to ${MAX_TTL_MS / 60_000}m`);
    }
    const waitMs = durationOf("wait", values.wait) ?? Number.POSITIVE_INFINITY;
    if (waitMs < 0) throw new UsageError("--wait must not be negative");
    const request = { name, ttlMs, waitMs, holder: values.holder, cluster: values.cluster };
    const { runLocked } = await import("./run-locked.ts");
    return environment.withMesh(
      values.context,
      (mesh) => runLocked(mesh, request, { program, args: programArgs }, environment),
      // If a node goes down just after it has granted the lock, the repeated request waits for that lease to expire.
      { keepAlive: true, repeatable: [acquireLock, renewLock, releaseLock] },
    );
  },
};

function durationOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  requireUnit(`--${flag}`, text);
  return readDuration(text, { flag, unit: "ms", unitMs: 1 });
}
