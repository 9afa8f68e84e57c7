import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import {
  type Caller,
  type Environment,
  exitCodeOf,
  exitCodes,
  plainText,
  trappingSignals,
} from "@pi-controller/cli-kit";
import { errorCode, errorMessage, systemClock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { acquireLock, type Grant, releaseLock, renewLock } from "../contract/index.ts";
import { type CommandLine, GuardedCommand } from "./guarded-command.ts";
import { keepLease } from "./keep-lease.ts";

export interface LockRequest {
  readonly name: string;
  readonly ttlMs: number;
  /** May be infinite. */
  readonly waitMs: number;
  readonly holder: string | undefined;
  readonly cluster: string | undefined;
}

interface Held extends Grant {
  /** On `performance.now()`. */
  readonly validUntilMs: number;
}

/** A node goes on waiting for a caller that has left, and then holds the lock for nobody. Short waits make that rare. */
const WAIT_PER_CALL_MS = 2_000;
const RETRY_MS = 500;
/** The command is killed with this fraction of the TTL left. */
const KILL_WITH_LEFT = 0.1;
/** As shells report them. */
const EXIT_NOT_FOUND = 127;
const EXIT_NOT_EXECUTABLE = 126;

/** Acquires a lock, runs a command while renewing it, and releases it. @returns the exit code */
export async function runLocked(
  mesh: Caller,
  request: LockRequest,
  commandLine: CommandLine,
  environment: Environment,
): Promise<number> {
  const { cluster, name } = request;
  const held = await acquire(mesh, request, environment);
  try {
    return await supervise(mesh, { ...held, cluster }, commandLine, environment);
  } finally {
    await mesh
      .call(releaseLock, { name, lease: held.lease, cluster }, { timeoutMs: held.ttlMs })
      .catch((error: unknown) => {
        const reason = plainText(errorMessage(error));
        environment.terminal.note(`Could not release lock ${name}, so it will expire: ${reason}\n`);
      });
  }
}

async function acquire(mesh: Caller, request: LockRequest, { terminal }: Environment): Promise<Held> {
  const { cluster, holder = hostname(), name, ttlMs } = request;
  const giveUpAtMs = performance.now() + request.waitMs;
  for (let isWaiting = false; ; isWaiting = true) {
    const sentAtMs = performance.now();
    // The first call does not wait, so that the user learns at once what the wait is for.
    const waitMs = isWaiting ? Math.max(Math.ceil(Math.min(giveUpAtMs - sentAtMs, WAIT_PER_CALL_MS)), 0) : 0;
    try {
      const grant = await mesh.call(acquireLock, { name, ttlMs, waitMs, holder, cluster });
      return await freshen(mesh, { ...grant, validUntilMs: sentAtMs + grant.validForMs }, cluster);
    } catch (error) {
      if (!(error instanceof MeshError) || performance.now() >= giveUpAtMs) throw error;
      const isOutage = exitCodeOf(error.code) === exitCodes.unreachable;
      const willPass = isOutage && (isWaiting || error.details.retryAfterMs !== undefined);
      if (error.code !== "ABORTED" && !willPass) throw error;
      if (!isWaiting) terminal.note(`${plainText(error.message)}. Waiting...\n`);
      if (isOutage) await delay(RETRY_MS);
    }
  }
}

/** A slow grant, such as the first in a mesh, may leave too little time to start the command. */
async function freshen(mesh: Caller, held: Held, cluster: string | undefined): Promise<Held> {
  const sentAtMs = performance.now();
  if (held.validUntilMs - sentAtMs > held.ttlMs / 2) return held;
  const grant = await mesh.call(renewLock, { name: held.name, lease: held.lease, cluster });
  return freshen(mesh, { ...grant, validUntilMs: sentAtMs + grant.validForMs }, cluster);
}

async function supervise(
  mesh: Caller,
  held: Held & Pick<LockRequest, "cluster">,
  commandLine: CommandLine,
  { env, terminal }: Environment,
): Promise<number> {
  const { cluster, lease, name, token, ttlMs } = held;
  const killAtMs = (validUntilMs: number) => validUntilMs - ttlMs * KILL_WITH_LEFT;
  const variables = { PI_CONTROLLER_LOCK_NAME: name, PI_CONTROLLER_FENCING_TOKEN: String(token) };
  const command = await GuardedCommand.start(
    commandLine,
    { ...env, ...variables },
    killAtMs(held.validUntilMs),
  );
  const finished = new AbortController();
  const losing = keepLease(
    {
      clock: systemClock(),
      renew: async (timeoutMs) =>
        (await mesh.call(renewLock, { name, lease, cluster }, { timeoutMs, signal: finished.signal }))
          .validForMs,
      onRenewed: (validUntilMs) => command.setDeadline(killAtMs(validUntilMs)),
    },
    held,
    finished.signal,
  );
  async function outcome(): Promise<number> {
    const first = await Promise.race([command.exited, losing]);
    if (typeof first === "number" && !command.isOverdue) return first;
    const reason = typeof first === "string" ? plainText(first) : "it was not renewed in time";
    terminal.note(`Lost lock ${name}, so the command is being stopped: ${reason}\n`);
    command.signal("SIGTERM");
    await command.exited;
    command.signal("SIGKILL");
    return exitCodes.conflict;
  }
  try {
    return await trappingSignals((signal) => command.signal(signal), outcome);
  } catch (error) {
    const code = errorCode(error);
    if (code !== "ENOENT" && code !== "EACCES") throw error;
    terminal.note(
      `Cannot run ${commandLine.program}: ${code === "ENOENT" ? "not found" : "permission denied"}\n`,
    );
    return code === "ENOENT" ? EXIT_NOT_FOUND : EXIT_NOT_EXECUTABLE;
  } finally {
    finished.abort();
    command.close();
  }
}
