import { setTimeout as sleep } from "node:timers/promises";
import { median } from "../../support/statistics.ts";
import { cpuMs, memoryOf } from "../footprint/usage.ts";

/** Spare connections close, and heaps shrink, after a minute. */
const SETTLE_MS = 75_000;
const IDLE_MS = 30_000;

type Processes = readonly { readonly pid: number | undefined }[];

/** The mean CPU time of the processes since they started, in seconds. */
export function meanCpuSeconds(processes: Processes): number {
  return processes.reduce((sum, each) => sum + cpuMs(each), 0) / processes.length / 1000;
}

/** Lets the processes settle. @returns their mean share of a core in per cent, and the median of their own memory */
export async function idleCost(processes: Processes): Promise<{ cpuPct: number; anonMb: number }> {
  await sleep(SETTLE_MS);
  const before = meanCpuSeconds(processes);
  await sleep(IDLE_MS);
  const cpuPct = (100 * (meanCpuSeconds(processes) - before)) / (IDLE_MS / 1000);
  return { cpuPct, anonMb: median(processes.map((each) => memoryOf(each).anonMb)) };
}
