import { totalmem } from "node:os";
import type { RunLimits, RunRequest } from "./runner.ts";

const DEFAULT_MEMORY_BYTES = 256 * 2 ** 20;
const DEFAULT_CPUS = 1;
const DEFAULT_TASKS = 256;

/** Fills in the limits that a job has left open. */
export function resolveLimits({
  asRoot,
  limits = {},
  program,
}: Partial<Pick<RunRequest, "asRoot" | "limits" | "program">> = {}): RunLimits {
  // Root jobs maintain the machine, and dpkg leaves it half upgraded if it is killed. The limit of all jobs together still applies.
  const isMaintenance = asRoot === true && program?.kind !== "image";
  const {
    memoryBytes = isMaintenance ? totalmem() : DEFAULT_MEMORY_BYTES,
    cpus = DEFAULT_CPUS,
    tasks = DEFAULT_TASKS,
    // Half, so that a run that fills its directories gets "no space left" rather than being killed for its memory.
    diskBytes = Math.ceil(memoryBytes / 2),
  } = limits;
  return { memoryBytes, cpus, tasks, diskBytes };
}
