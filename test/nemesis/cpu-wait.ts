import { readFileSync } from "node:fs";

/** How long a process's main thread has been runnable without getting a core, in ms; 0 if it has ended or the kernel does not count. */
export function cpuWaitMs(pid: number): number {
  try {
    const [, waitNs] = readFileSync(`/proc/${pid}/schedstat`, "utf8").split(" ");
    return Number(waitNs) / 1e6;
  } catch {
    return 0;
  }
}
