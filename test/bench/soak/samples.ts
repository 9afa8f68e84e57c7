import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { cpuMs, memoryOf } from "../footprint/usage.ts";
import { type LiveHeap, liveHeap } from "./heap.ts";
import type { Member } from "./mesh.ts";

const MEGABYTE = 2 ** 20;
/** The unit of `st_blocks` (stat(2)). */
const BLOCK_BYTES = 512;

/** What one peer uses at one moment. */
export interface Sample extends LiveHeap {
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
export async function sampleOf(member: Member, minute: number): Promise<Sample> {
  const { child, dataDirectory, inspectorPort, name } = member;
  if (child.exitCode !== null || child.signalCode !== null) throw new Error(`${name} has ended`);
  // Read before the collection, so that it includes the usual garbage.
  const { anonMb, pssMb } = memoryOf(child);
  return {
    peer: name,
    minute,
    anonymousMb: anonMb,
    pssMb,
    descriptors: readdirSync(`/proc/${child.pid}/fd`).length,
    cpuSeconds: cpuMs(child) / 1_000,
    diskMb: diskUse(dataDirectory),
    ...(await liveHeap(inspectorPort)),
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
