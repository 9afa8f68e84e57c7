// What a process uses, from proc(5).
import { readFileSync } from "node:fs";

/** The unit of times in /proc/PID/stat: USER_HZ is 100 on all of Linux's present architectures. */
const TICK_MS = 10;

/** In MB. */
export interface Memory {
  /** Proportional set size, which includes the other two. */
  readonly pssMb: number;
  /** The program's own memory, such as its heaps. Only swap can take it away. */
  readonly anonMb: number;
  /** Pages of files, mostly of Node's program. The kernel can drop them and read them again. */
  readonly fileMb: number;
}

interface Process {
  readonly pid?: number | undefined;
}

export function memoryOf({ pid }: Process): Memory {
  const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, "utf8");
  const mb = (field: string) => Number(new RegExp(`^${field}:\\s+(\\d+) kB`, "m").exec(rollup)?.[1]) / 1024;
  return { pssMb: mb("Pss"), anonMb: mb("Pss_Anon"), fileMb: mb("Pss_File") };
}

/** User plus system CPU time of all threads since the process started. */
export function cpuMs({ pid }: Process): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  // The name of the program comes second, in parentheses; utime and stime are fields 14 and 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}
