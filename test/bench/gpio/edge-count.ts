import type { GpioChange } from "@pi-controller/pins/contract";

/**
 * Counts the missing edges of a square wave from the kernel timestamps of those received, which should be half a period
 * apart.
 *
 * @param halfPeriodMs of the wave at each pin
 * @returns the edges received, and how many are missing between each pin's first and last
 */
export function countEdges(
  changes: readonly GpioChange[],
  halfPeriodMs: number,
): { readonly received: number; readonly missing: number } {
  const timesOfPin = new Map<number, number[]>();
  for (const { gpio, cause, kernelTimestampNs } of changes) {
    if (cause !== "edge" || kernelTimestampNs === null) continue;
    const times = timesOfPin.get(gpio) ?? [];
    times.push(Number(BigInt(kernelTimestampNs) / 1_000n) / 1_000);
    timesOfPin.set(gpio, times);
  }
  let received = 0;
  let missing = 0;
  for (const times of timesOfPin.values()) {
    received += times.length;
    const [first = 0] = times;
    const last = times.at(-1) ?? first;
    // Uses the total time, so that a single late edge from the simulation is not counted.
    missing += Math.max(0, Math.round((last - first) / halfPeriodMs) + 1 - times.length);
  }
  return { received, missing };
}
