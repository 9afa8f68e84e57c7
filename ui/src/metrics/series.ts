import { type MetricsSample, memoryPercent, networkRate } from "@pi-controller/schema";

/** Columns for the charts, all of one length; null where nothing is known. */
interface MetricsSeries {
  /** Seconds since 1970 by the measuring node's clock, ascending. */
  readonly times: readonly number[];
  /** Percent. */
  readonly cpu: readonly (number | null)[];
  readonly temperature: readonly (number | null)[];
  readonly memory: readonly (number | null)[];
  /** Bytes per second. */
  readonly received: readonly (number | null)[];
  readonly sent: readonly (number | null)[];
}

/** Samples further apart than this many typical intervals have a gap between them. */
const GAP_INTERVALS = 2.5;
const MINIMUM_GAP_MS = 3000;

/**
 * Turns samples into columns. A row of nulls breaks the line where samples are missing, so that a chart never
 * interpolates across a gap.
 *
 * @param samples from one node, oldest first
 */
export function metricsSeries(samples: readonly MetricsSample[]): MetricsSeries {
  const times: number[] = [];
  const cpu: (number | null)[] = [];
  const temperature: (number | null)[] = [];
  const memory: (number | null)[] = [];
  const received: (number | null)[] = [];
  const sent: (number | null)[] = [];
  const gapMs = gapThresholdMs(samples);
  let previous: MetricsSample | undefined;
  for (const sample of samples) {
    const time = Date.parse(sample.time);
    const gap = previous !== undefined && time - Date.parse(previous.time) > gapMs;
    if (gap && previous !== undefined) {
      times.push((Date.parse(previous.time) + time) / 2000);
      for (const column of [cpu, temperature, memory, received, sent]) column.push(null);
    }
    const rate = previous === undefined || gap ? null : networkRate(previous, sample);
    times.push(time / 1000);
    cpu.push(sample.cpuUsage === null ? null : sample.cpuUsage * 100);
    temperature.push(sample.temperatureCelsius);
    memory.push(memoryPercent(sample));
    received.push(rate?.received ?? null);
    sent.push(rate?.sent ?? null);
    previous = sample;
  }
  return { times, cpu, temperature, memory, received, sent };
}

/** The shortest interval that counts as a gap, in ms. Based on the median, since the sampling interval is configurable. */
function gapThresholdMs(samples: readonly MetricsSample[]): number {
  const intervals = samples
    .slice(1)
    .map((sample, index) => Date.parse(sample.time) - Date.parse(samples[index]?.time ?? sample.time))
    .sort((left, right) => left - right);
  const median = intervals[Math.floor(intervals.length / 2)] ?? 0;
  return Math.max(median * GAP_INTERVALS, MINIMUM_GAP_MS);
}

/** Merges samples in ascending order of time, without duplicates, and keeps the newest `limit`. */
export function mergeSamples(
  known: readonly MetricsSample[],
  newer: readonly MetricsSample[],
  limit: number,
): readonly MetricsSample[] {
  const byTime = new Map([...known, ...newer].map((sample) => [Date.parse(sample.time), sample]));
  return [...byTime]
    .sort(([left], [right]) => left - right)
    .map(([, sample]) => sample)
    .slice(-limit);
}

/**
 * A chart's text alternative, for screen readers.
 *
 * @param format formats a value with its unit
 */
export function rangeText(
  title: string,
  lines: readonly { readonly label: string; readonly values: readonly (number | null)[] }[],
  format: (value: number) => string,
): string {
  const parts = lines.map(({ label, values }) => {
    const known = values.filter((value) => value !== null);
    const name = lines.length > 1 ? `${label}: ` : "";
    if (known.length === 0) return `${name}no data`;
    const lowest = format(known.reduce((least, value) => Math.min(least, value)));
    const highest = format(known.reduce((most, value) => Math.max(most, value)));
    return `${name}between ${lowest} and ${highest}`;
  });
  return `${title}, ${parts.join("; ")}`;
}
