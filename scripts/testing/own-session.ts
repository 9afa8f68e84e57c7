import { type SpawnOptions, spawn } from "node:child_process";
import { constants } from "node:os";
import { repositoryRoot } from "../processes.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const PARENT_CHECK_MS = 500;
/** The leaders of the running sessions. */
const leaders = new Set<number>();

/** Makes a signal, or the death of the parent process, end this process, its process group and its sessions. */
export function endChildrenWhenStopped(): void {
  for (const signal of SIGNALS) process.on(signal, endAll);
  // A parent that is killed cannot pass a signal on.
  const parent = process.ppid;
  setInterval(() => {
    if (process.ppid !== parent) endAll("SIGTERM");
  }, PARENT_CHECK_MS).unref();
}

/**
 * Runs a program in a session of its own. Linux shares the CPU among sessions before it looks at their processes, so in one
 * session all test files together would get only as much as one test machine. Call {@link endChildrenWhenStopped} first.
 *
 * @returns its exit code; 1 when a signal ended it
 */
export function runInOwnSession(command: readonly string[], options: SpawnOptions): Promise<number> {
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
  // Builds and static checks run in the group that this process leads.
  for (const pid of [...leaders, process.pid]) signalGroup(pid, signal);
  process.exit(128 + constants.signals[signal]);
}

function signalGroup(leader: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-leader, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
