import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** Longer than the pauses in a busy test, so that only a test that waits for a timer counts as idle. */
const WINDOW_MS = 3_000;
/** On two cores, half of one. */
const MIN_IDLE_SHARE = 0.25;

/** Watches all cores for a few seconds. @returns whether there was room for another test file */
export async function cpuStaysIdle(): Promise<boolean> {
  const before = cpuTimes();
  await sleep(WINDOW_MS);
  const after = cpuTimes();
  return (after.idleMs - before.idleMs) / (after.totalMs - before.totalMs) >= MIN_IDLE_SHARE;
}

function cpuTimes(): { readonly idleMs: number; readonly totalMs: number } {
  const cores = cpus().map(({ times }) => times);
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  return { idleMs: sum(cores.map(({ idle }) => idle)), totalMs: sum(cores.flatMap(Object.values<number>)) };
}
