import { isMainThread, Worker, workerData } from "node:worker_threads";
import type { MachineTime } from "@pi-controller/pins";
import { type Clock, systemClock } from "@pi-controller/runtime";

/** The time sources of a benchmark's pin owner. */
export interface Times {
  readonly clock: Clock;
  readonly machineTime: MachineTime;
}

const EVERY_MS = 1;

/**
 * Clocks for a User Mode Linux guest, where every time read is a trapped system call of 20 to 50 us. A Pi's kernel serves
 * it from the vDSO, without a system call (vdso(7)). So a separate thread reads the time every millisecond into shared
 * memory, and everything else reads that. The cost of a Pi's read, which this hides, must be measured on the host.
 */
export function sharedTimes(): { readonly times: Times; readonly stop: () => Promise<number> } {
  const memory = new SharedArrayBuffer(2 * Float64Array.BYTES_PER_ELEMENT);
  const shown = new Float64Array(memory);
  show(shown);
  const worker = new Worker(new URL(import.meta.url), { workerData: memory });
  const monotonic = () => shown[0] ?? 0;
  return {
    times: {
      clock: { ...systemClock(), monotonic, now: () => shown[1] ?? 0 },
      machineTime: { bootId: "bench", uptimeMs: monotonic },
    },
    stop: () => worker.terminate(),
  };
}

function show(shown: Float64Array): void {
  shown[0] = performance.timeOrigin + performance.now();
  shown[1] = Date.now();
}

if (!isMainThread && workerData instanceof SharedArrayBuffer) {
  const shown = new Float64Array(workerData);
  setInterval(() => show(shown), EVERY_MS);
}
