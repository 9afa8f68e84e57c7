import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Member } from "./mesh.ts";

const MEGABYTE = 2 ** 20;
/** The unit of `st_blocks` (stat(2)). */
const BLOCK_BYTES = 512;
/** The unit of times in /proc/PID/stat: USER_HZ is 100 on all of Linux's present architectures. */
const TICKS_A_SECOND = 100;

/** What one peer uses at one moment. */
export interface Sample {
  readonly peer: string;
  readonly minute: number;
  readonly anonymousMb: number;
  readonly pssMb: number;
  readonly descriptors: number;
  /** Since the process started. */
  readonly cpuSeconds: number;
  /** By the top-level part of the data directory. A database's journal counts as part of it. */
  readonly diskMb: Readonly<Record<string, number>>;
}

/** @throws Error if the peer has ended */
export function sampleOf({ child, dataDirectory, name }: Member, minute: number): Sample {
  if (child.exitCode !== null || child.signalCode !== null) throw new Error(`${name} has ended`);
  const rollup = readFileSync(`/proc/${child.pid}/smaps_rollup`, "utf8");
  const megabytes = (field: string) =>
    Number(new RegExp(`^${field}:\\s+(\\d+) kB`, "m").exec(rollup)?.[1]) / 1024;
  const stat = readFileSync(`/proc/${child.pid}/stat`, "utf8");
  // The program's name comes second, in parentheses; utime and stime are fields 14 and 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return {
    peer: name,
    minute,
    anonymousMb: megabytes("Anonymous"),
    pssMb: megabytes("Pss"),
    descriptors: readdirSync(`/proc/${child.pid}/fd`).length,
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_A_SECOND,
    diskMb: diskUse(dataDirectory),
  };
}

function diskUse(directory: string): Record<string, number> {
  const parts: Record<string, number> = {};
  for (const name of readdirSync(directory)) {
    const part = name.replace(/-(wal|shm|journal)$/, "");
    parts[part] = (parts[part] ?? 0) + allocatedBytes(join(directory, name)) / MEGABYTE;
  }
  return parts;
}

function allocatedBytes(path: string): number {
  try {
    const stats = lstatSync(path);
    const children = stats.isDirectory() ? readdirSync(path) : [];
    return children.reduce((sum, name) => sum + allocatedBytes(join(path, name)), stats.blocks * BLOCK_BYTES);
  } catch (error) {
    // The peer deletes files while they are counted.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return 0;
    throw error;
  }
}
