import type { RunLimits, RunRequest } from "./runner.ts";

const DEFAULT_MEMORY_BYTES = 256 * 2 ** 20;
const DEFAULT_CPUS = 1;
const DEFAULT_TASKS = 256;

/** Fills in the limits that a job has left open. */
export function resolveLimits({
  memoryBytes = DEFAULT_MEMORY_BYTES,
  cpus = DEFAULT_CPUS,
  tasks = DEFAULT_TASKS,
  // Half, so that a run that fills its directory gets "no space left" rather than being killed for its memory.
  diskBytes = Math.ceil(memoryBytes / 2),
}: RunRequest["limits"] = {}): RunLimits {
  return { memoryBytes, cpus, tasks, diskBytes };
}
