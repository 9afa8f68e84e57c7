// A keeper runs a program, and ends every process that descends from it. README.md explains why the demo has two.
import { spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { nodeCommand } from "../processes.ts";
import type { DemoOptions } from "./options.ts";
import { descendantsOf, trySignal } from "./process-tree.ts";
import { adoptOrphans, reap } from "./system-calls.ts";

const CALLER_CHECK_MS = 250;
/** Longer than the 15 s after which a peer gives up its own graceful stop. */
const STOP_WITHIN_MS = 20_000;
/** The time between SIGTERM and SIGKILL for the processes that are left when the program has ended. */
const LEFTOVER_GRACE_MS = 2_000;
const SWEEP_POLL_MS = 20;

/**
 * Runs a program until it ends, a signal arrives, or the demo is abandoned. Then ends all descendants, deletes a temporary data
 * directory, and exits with the program's code.
 *
 * @param program a file in this folder. Its arguments are the options as JSON, and this process's id.
 */
export async function keep(
  program: string,
  options: DemoOptions,
  isAbandoned: () => boolean,
): Promise<never> {
  adoptOrphans();
  const args = [join(import.meta.dirname, program), JSON.stringify(options), String(process.pid)];
  const code = await supervise(args, isAbandoned);
  await endDescendants();
  if (options.isTemporary) rmSync(options.directory, { recursive: true, force: true });
  process.exit(code);
}

/** Runs Node with `args`. @returns an exit code, as soon as the program has ended or has had its time to stop */
function supervise(args: readonly string[], isAbandoned: () => boolean): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>();
  let isStopping = false;
  const stop = (): void => {
    if (isStopping) return;
    isStopping = true;
    // A suspended process cannot react to SIGTERM.
    signalDescendants("SIGCONT");
    child.kill("SIGTERM");
    setTimeout(() => resolve(1), STOP_WITHIN_MS);
  };
  for (const signal of ["SIGTERM", "SIGHUP", "SIGQUIT"] as const) process.on(signal, stop);
  let interrupts = 0;
  process.on("SIGINT", () => (++interrupts > 1 ? resolve(0) : stop()));
  setInterval(() => isAbandoned() && stop(), CALLER_CHECK_MS);

  const [node, ...flags] = nodeCommand;
  // In its own process group, so that no signal to a group can kill both keepers.
  const child = spawn(node, [...flags, ...args], { stdio: ["ignore", "inherit", "inherit"], detached: true });
  child.on("exit", (code, signal) => {
    if (signal === null) resolve(code ?? 1);
    else resolve(isStopping ? 0 : 128 + constants.signals[signal]);
  });
  process.on("SIGCHLD", () => {
    for (const { isZombie, pid } of descendantsOf(process.pid)) if (isZombie && pid !== child.pid) reap(pid);
  });
  return promise;
}

async function endDescendants(): Promise<void> {
  const deadlineMs = performance.now() + LEFTOVER_GRACE_MS;
  signalDescendants("SIGTERM");
  // Repeated, because a process may start another just before it dies.
  while (signalDescendants(performance.now() < deadlineMs ? "SIGCONT" : "SIGKILL") > 0)
    await sleep(SWEEP_POLL_MS);
}

/** @returns the number of processes that received the signal */
function signalDescendants(signal: NodeJS.Signals): number {
  return descendantsOf(process.pid).filter(({ pid }) => trySignal(pid, signal)).length;
}

if (import.meta.main) {
  const [options = "", parent] = process.argv.slice(2);
  await keep("main.ts", JSON.parse(options) as DemoOptions, () => process.ppid !== Number(parent));
}
