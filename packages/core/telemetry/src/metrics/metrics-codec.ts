import { decodeJson, encodeJson } from "@pi-controller/mesh";
import { type MetricsSample, networkCountersSchema, parseInput } from "@pi-controller/schema";
import * as z from "zod";

const KIBIBYTE = 1024;
/** Maximum number of samples per message. */
export const MAX_SAMPLES = 8;
/** Maximum number of interfaces per encoded sample. A Pi has two or three. */
const MAX_INTERFACES = 8;
/** Generous: `MAX_SAMPLES` with long names take 8 kB. */
const MAX_PAYLOAD_BYTES = 16 * 1024;
/** The size limit of a signed sample. A typical one has 150 to 200 bytes. */
export const MAX_SAMPLE_BYTES = 1_024;

/** A count of bytes or KiB. It is bounded so that it is still a valid number after conversion to bytes. */
const count = z
  .number()
  .min(0)
  .max(2 ** 60);
/** Milliseconds since 1970, limited to dates with a four-digit year. */
const timeMs = z
  .number()
  .min(0)
  .max(Date.UTC(9999, 11, 31));

/**
 * A sample as sent and as kept in memory: a tuple of numbers, rounded to a useful precision. It is a third of
 * the size of the object form. PROTOCOL: topic `metrics`, version 1.
 */
const packedSampleSchema = z.tuple([
  /** Sender's wall clock, ms since 1970. */
  timeMs,
  /** Uptime in seconds. */
  count,
  /** CPU usage in thousandths. */
  z.number().min(0).max(1000).nullable(),
  /** Load averages in hundredths. */
  z.number(),
  z.number(),
  z.number(),
  /** Used and total memory, in KiB. */
  count,
  count,
  /** Used and total disk space, in KiB. */
  count.nullable(),
  count.nullable(),
  /** Temperature in tenths of a degree Celsius. */
  z.number().nullable(),
  /**
   * Throttling flags in the order of `FLAGS`, from bit 0. If `ONLY_VOLTAGE` is set, only the first is known.
   */
  z.int().min(0).nullable(),
  /** Memory of the process in KiB. */
  count,
  /** Interfaces: name, bytes received, bytes sent. */
  z.array(z.tuple([networkCountersSchema.shape.name, count, count])).max(MAX_INTERFACES),
]);
export type PackedSample = z.infer<typeof packedSampleSchema>;

const FLAGS = [
  "underVoltage",
  "frequencyCapped",
  "throttled",
  "softTemperatureLimit",
  "underVoltageOccurred",
  "throttledOccurred",
] as const satisfies readonly (keyof NonNullable<MetricsSample["throttling"]>)[];

const ONLY_VOLTAGE = 1 << FLAGS.length;

const messageSchema = z.object({
  version: z.literal(1),
  samples: z.array(packedSampleSchema).min(1).max(MAX_SAMPLES),
  /** 1 if the author wants each sample at once. */
  live: z.literal([0, 1]),
});

export interface MetricsMessage {
  /** Oldest first. */
  readonly samples: readonly PackedSample[];
  /** Whether the author wants each sample at once. */
  readonly live: boolean;
}

export function packSample(sample: MetricsSample): PackedSample {
  const scaled = (value: number | null, factor: number) =>
    value === null ? null : Math.round(value * factor);
  const kibibytes = (bytes: number) => Math.round(bytes / KIBIBYTE);
  const { throttling } = sample;
  return [
    Date.parse(sample.time),
    Math.round(sample.uptimeSeconds),
    scaled(sample.cpuUsage, 1000),
    Math.round(sample.load[0] * 100),
    Math.round(sample.load[1] * 100),
    Math.round(sample.load[2] * 100),
    kibibytes(sample.memoryUsedBytes),
    kibibytes(sample.memoryTotalBytes),
    scaled(sample.diskUsedBytes, 1 / KIBIBYTE),
    scaled(sample.diskTotalBytes, 1 / KIBIBYTE),
    scaled(sample.temperatureCelsius, 10),
    throttling === null
      ? packedVoltage(sample.underVoltage)
      : FLAGS.reduce((bits, flag, bit) => bits | (throttling[flag] ? 1 << bit : 0), 0),
    kibibytes(sample.processMemoryBytes),
    sample.network
      .slice(0, MAX_INTERFACES)
      .map(({ name, receivedBytes, sentBytes }) => [name, receivedBytes, sentBytes]),
  ];
}

function packedVoltage(underVoltage: boolean | undefined): number | null {
  return underVoltage === undefined ? null : ONLY_VOLTAGE | (underVoltage ? 1 : 0);
}

export function unpackSample(packed: PackedSample): MetricsSample {
  const [time, uptimeSeconds, cpu, load1, load5, load15, memoryUsed, memoryTotal] = packed;
  const [, , , , , , , , diskUsed, diskTotal, temperature, flags, processMemory, network] = packed;
  const scaled = (value: number | null, factor: number) => (value === null ? null : value * factor);
  const flag = (name: (typeof FLAGS)[number]) => ((flags ?? 0) & (1 << FLAGS.indexOf(name))) !== 0;
  const onlyVoltage = ((flags ?? 0) & ONLY_VOLTAGE) !== 0;
  return {
    time: new Date(time).toISOString(),
    uptimeSeconds,
    cpuUsage: cpu === null ? null : cpu / 1000,
    load: [load1 / 100, load5 / 100, load15 / 100],
    memoryUsedBytes: memoryUsed * KIBIBYTE,
    memoryTotalBytes: memoryTotal * KIBIBYTE,
    diskUsedBytes: scaled(diskUsed, KIBIBYTE),
    diskTotalBytes: scaled(diskTotal, KIBIBYTE),
    temperatureCelsius: temperature === null ? null : temperature / 10,
    throttling:
      flags === null || onlyVoltage
        ? null
        : {
            underVoltage: flag("underVoltage"),
            frequencyCapped: flag("frequencyCapped"),
            throttled: flag("throttled"),
            softTemperatureLimit: flag("softTemperatureLimit"),
            underVoltageOccurred: flag("underVoltageOccurred"),
            throttledOccurred: flag("throttledOccurred"),
          },
    ...(onlyVoltage && { underVoltage: flag("underVoltage") }),
    network: network.map(([name, receivedBytes, sentBytes]) => ({ name, receivedBytes, sentBytes })),
    processMemoryBytes: processMemory * KIBIBYTE,
  };
}

/** One message for the topic `metrics`, oldest sample first. */
export function encodeMetrics(samples: readonly PackedSample[], { live = false } = {}): Uint8Array {
  return encodeJson({ version: 1, samples, live: Number(live) });
}

/** @throws MeshError INVALID_ARGUMENT, naming the problem */
export function decodeMetrics(payload: Uint8Array): MetricsMessage {
  // Oversized input is not parsed, because parsing costs many times its size.
  const value = payload.byteLength > MAX_PAYLOAD_BYTES ? undefined : decodeJson(payload);
  const { live, samples } = parseInput(messageSchema, value, "metrics message");
  return { samples, live: live === 1 };
}

/** Encodes a sample for signing, dropping interfaces until it fits into `MAX_SAMPLE_BYTES`. */
export function encodeSample(sample: MetricsSample): Uint8Array {
  const packed = packSample(sample);
  for (;;) {
    const bytes = encodeJson(packed);
    if (bytes.byteLength <= MAX_SAMPLE_BYTES || packed[13].pop() === undefined) return bytes;
  }
}

/** @throws MeshError INVALID_ARGUMENT, naming the problem */
export function decodeSample(bytes: Uint8Array): PackedSample {
  const value = bytes.byteLength > MAX_SAMPLE_BYTES ? undefined : decodeJson(bytes);
  return parseInput(packedSampleSchema, value, "metrics sample");
}
