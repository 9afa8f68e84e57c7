import { availableParallelism } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "@pi-controller/runtime";
import { run } from "../../../scripts/processes.ts";

const JOBS_PER_CORE = 4;
/** A build alternates between bursts and short pauses. */
const BURST_MS = 15_000;
const PAUSE_MS = 3_000;

/** Like a compiler: it allocates memory, computes for a while, and syncs its output to disk. */
const JOB = `
  const { createHash } = require("node:crypto");
  const { writeFileSync } = require("node:fs");
  const [file, durationMs] = process.argv.slice(1);
  const memory = Buffer.alloc(64 * 2 ** 20, 1);
  while (performance.now() < Number(durationMs)) createHash("sha256").update(memory).digest();
  writeFileSync(file, memory.subarray(0, 8 * 2 ** 20), { flush: true });
`;

/**
 * Loads the whole machine like a parallel build while `work` runs.
 *
 * @param directory where the jobs write, on the same disk as the members' data
 */
export async function underBuildLoad<T>(
  directory: string,
  random: Random,
  work: () => Promise<T>,
): Promise<T> {
  let isOver = false;
  const runJobs = async (slot: number, untilMs: number) => {
    while (!isOver && performance.now() < untilMs) {
      const durationMs = String(500 + 3_000 * random.next());
      const code = await run([process.execPath, "-e", JOB, join(directory, `output-${slot}`), durationMs]);
      if (code !== 0) throw new Error(`A job of the load ended with code ${code}`);
    }
  };
  const runBursts = async () => {
    while (!isOver) {
      const untilMs = performance.now() + BURST_MS;
      const length = JOBS_PER_CORE * availableParallelism();
      await Promise.all(Array.from({ length }, (_, slot) => runJobs(slot, untilMs)));
      if (!isOver) await sleep(PAUSE_MS);
    }
  };
  const working = work().finally(() => {
    isOver = true;
  });
  const [result] = await Promise.all([working, runBursts()]);
  return result;
}
