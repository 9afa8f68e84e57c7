import { type SpawnOptions, spawn } from "node:child_process";
import { constants } from "node:os";
import { repositoryRoot } from "../processes.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The leaders of the running sessions. */
const leaders = new Set<number>();

/**
 * Runs a program in a session of its own. Linux shares the CPU among sessions before it looks at their processes, so in one
 * session all test files together would get only as much as one test machine. Signals to this process end the session too.
 *
 * @returns its exit code; 1 when a signal ended it
 */
export function runInOwnSession(command: readonly string[], options: SpawnOptions): Promise<number> {
  for (const signal of SIGNALS) process.off(signal, endAll).on(signal, endAll);
  const [program = "", ...args] = command;
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { cwd: repositoryRoot, detached: true, ...options });
    child.on("error", reject);
    const { pid } = child;
    if (pid === undefined) return;
    leaders.add(pid);
    child.on("exit", (code) => {
      leaders.delete(pid);
      // Peers that a crashed test has left behind would slow down the rest of the run.
      signalGroup(pid, "SIGKILL");
      resolve(code ?? 1);
    });
  });
}

function endAll(signal: (typeof SIGNALS)[number]): void {
  for (const pid of leaders) signalGroup(pid, signal);
  process.exit(128 + constants.signals[signal]);
}

function signalGroup(leader: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-leader, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
