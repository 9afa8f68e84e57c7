import * as z from "zod";

const ratio = z.number().min(0).max(1);
const bytes = z.number().nonnegative();

export const networkCountersSchema = z.object({
  /** For example `eth0`. */
  name: z.string().max(64),
  /** Since the interface came up. */
  receivedBytes: bytes,
  sentBytes: bytes,
});

/** The firmware's flags of `vcgencmd get_throttled`: now, and at any time since the board started. */
export const throttlingSchema = z.object({
  underVoltage: z.boolean(),
  frequencyCapped: z.boolean(),
  throttled: z.boolean(),
  softTemperatureLimit: z.boolean(),
  underVoltageOccurred: z.boolean(),
  throttledOccurred: z.boolean(),
});
export type Throttling = z.infer<typeof throttlingSchema>;

/** One sample of a machine's metrics. A value that cannot be measured is null, never zero. */
export const metricsSampleSchema = z.object({
  /** By the clock of the node that measured. */
  time: z.iso.datetime(),
  uptimeSeconds: z.number().nonnegative(),
  /** From 0 to 1, over all cores. */
  cpuUsage: ratio.nullable(),
  /** Load averages over 1, 5 and 15 minutes. */
  load: z.tuple([z.number(), z.number(), z.number()]),
  memoryUsedBytes: bytes,
  memoryTotalBytes: bytes,
  diskUsedBytes: bytes.nullable(),
  diskTotalBytes: bytes.nullable(),
  temperatureCelsius: z.number().nullable(),
  throttling: throttlingSchema.nullable(),
  /** Whether the voltage is too low, on machines that report only this and have no `throttling`. */
  underVoltage: z.boolean().optional(),
  network: z.array(networkCountersSchema).max(32),
  /** Resident memory of the peer's own process. */
  processMemoryBytes: bytes,
});
export type MetricsSample = z.infer<typeof metricsSampleSchema>;

/** How much of the memory is in use, in percent; null when the total is not known. */
export function memoryPercent(sample: MetricsSample): number | null {
  return sample.memoryTotalBytes > 0 ? (sample.memoryUsedBytes / sample.memoryTotalBytes) * 100 : null;
}

/** Bytes per second over all interfaces except loopback. */
export interface NetworkRate {
  readonly received: number;
  readonly sent: number;
}

/**
 * The network rate between two samples from one node. Returns null if a counter was reset, by a reboot or an interface
 * restart, or if time did not advance. Ignores interfaces that are in only one of the samples.
 */
export function networkRate(previous: MetricsSample, current: MetricsSample): NetworkRate | null {
  const seconds = (Date.parse(current.time) - Date.parse(previous.time)) / 1000;
  if (!(seconds > 0) || current.uptimeSeconds < previous.uptimeSeconds) return null;
  const before = new Map(previous.network.map((counters) => [counters.name, counters]));
  let received = 0;
  let sent = 0;
  let compared = 0;
  for (const counters of current.network) {
    const earlier = before.get(counters.name);
    if (earlier === undefined || counters.name === "lo") continue;
    if (counters.receivedBytes < earlier.receivedBytes || counters.sentBytes < earlier.sentBytes) return null;
    received += counters.receivedBytes - earlier.receivedBytes;
    sent += counters.sentBytes - earlier.sentBytes;
    compared += 1;
  }
  return compared === 0 ? null : { received: received / seconds, sent: sent / seconds };
}
