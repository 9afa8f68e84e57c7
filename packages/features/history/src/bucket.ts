import { HOUR_MS } from "@pi-controller/schema";
import type { ChannelInfo } from "./contract/index.ts";

/** One channel's measurements in one interval. */
export interface Bucket {
  readonly min: number;
  /** The time-weighted mean, or the increase of a total. */
  readonly value: number;
  readonly max: number;
  /** How much of the interval was measured. Always above zero. */
  readonly seconds: number;
}

/** Keyed by the number of the interval since 1970. An interval without a measurement has no entry. */
export type Buckets = Map<number, Bucket>;

/** Buckets that may be decoded only when they are read. */
export interface ReadableBuckets {
  get(interval: number): Bucket | undefined;
  /** Not an iterator, because a chain of generators takes twice as long. */
  forEach(visit: BucketVisitor): void;
}

export type BucketVisitor = (bucket: Bucket, interval: number) => void;

/** A map, or a more compact store, that buckets can be merged into. */
export interface WritableBuckets {
  get(interval: number): Bucket | undefined;
  set(interval: number, bucket: Bucket): void;
}

/** The `series` of the node's own metrics. No device can have this name. */
export const NODE_SERIES = "@node";

/** A channel of a device, or of the node. */
export interface Column extends ChannelInfo {
  /** The device's name, or `NODE_SERIES`. */
  readonly series: string;
}

/** Values of another type or unit cannot be combined, so changing either starts a new column. */
export function keyOf({ series, name, type, unit }: Column): string {
  return `${series} ${name} ${type} ${unit}`;
}

export interface MinuteRecord {
  readonly column: Column;
  /** Minutes since 1970. */
  readonly minute: number;
  readonly bucket: Bucket;
}

export function merge(type: Column["type"], one: Bucket | undefined, other: Bucket): Bucket {
  if (one === undefined) return other;
  const seconds = one.seconds + other.seconds;
  return {
    min: Math.min(one.min, other.min),
    value:
      type === "total"
        ? one.value + other.value
        : one.value + (other.value - one.value) * (other.seconds / seconds),
    max: Math.max(one.max, other.max),
    seconds,
  };
}

/** A view of the intervals from `first` up to, but not including, `end`. */
export function between(buckets: ReadableBuckets, first: number, end: number): ReadableBuckets {
  const isInside = (interval: number): boolean => interval >= first && interval < end;
  return {
    get: (interval) => (isInside(interval) ? buckets.get(interval) : undefined),
    forEach(visit) {
      buckets.forEach((bucket, interval) => {
        if (isInside(interval)) visit(bucket, interval);
      });
    },
  };
}

/** Decodes all buckets into a new map. */
export function toMap(buckets: ReadableBuckets): Buckets {
  const map: Buckets = new Map();
  buckets.forEach((bucket, interval) => {
    map.set(interval, bucket);
  });
  return map;
}

/** Merges every `factor` intervals into one. */
export function downsample(type: Column["type"], buckets: ReadableBuckets, factor: number): Buckets {
  const merged: Buckets = new Map();
  downsampleInto(merged, type, buckets, { factor, origin: 0 });
  return merged;
}

/** Like `downsample`. Interval 0 of `merged` starts at `origin`. */
export function downsampleInto(
  merged: WritableBuckets,
  type: Column["type"],
  buckets: ReadableBuckets,
  { factor, origin }: { readonly factor: number; readonly origin: number },
): void {
  buckets.forEach((bucket, interval) => {
    const index = Math.floor((interval - origin) / factor);
    merged.set(index, merge(type, merged.get(index), bucket));
  });
}

/**
 * Merges hours into steps of any length. An hour that straddles two steps, as at midnight in India, is divided between them in
 * proportion, and its minimum and maximum count for both.
 *
 * @param limitsMs the start of each step, and the end of the last
 */
export function mergeHours(
  type: Column["type"],
  hours: ReadableBuckets,
  limitsMs: readonly number[],
  nowMs: number,
): Buckets {
  const merged: Buckets = new Map();
  for (const [index, toMs] of limitsMs.slice(1).entries()) {
    const fromMs = limitsMs[index] ?? toMs;
    let sum: Bucket | undefined;
    for (let hour = Math.floor(fromMs / HOUR_MS); hour * HOUR_MS < toMs; hour++) {
      const bucket = hours.get(hour);
      const startMs = hour * HOUR_MS;
      // The current hour has measured nothing after now.
      const endMs = Math.min(startMs + HOUR_MS, Math.max(nowMs, startMs + 1));
      const share = (Math.min(endMs, toMs) - Math.max(startMs, fromMs)) / (endMs - startMs);
      if (bucket === undefined || share <= 0) continue;
      const value = type === "total" ? bucket.value * share : bucket.value;
      sum = merge(type, sum, share === 1 ? bucket : { ...bucket, value, seconds: bucket.seconds * share });
    }
    if (sum !== undefined) merged.set(index, sum);
  }
  return merged;
}

/** The numbers that a bucket is stored as. */
export const BUCKET_FLOATS = 4;

/** @returns undefined for a cell that is empty or holds no valid bucket */
export function readBucket(cells: Float32Array, index: number): Bucket | undefined {
  const at = index * BUCKET_FLOATS;
  const seconds = cells[at + 3] ?? 0;
  if (!(seconds > 0)) return undefined;
  const bucket = { min: cells[at] ?? 0, value: cells[at + 1] ?? 0, max: cells[at + 2] ?? 0, seconds };
  return Number.isFinite(bucket.min + bucket.value + bucket.max + seconds) ? bucket : undefined;
}

export function writeBucket(cells: Float32Array, index: number, { min, value, max, seconds }: Bucket): void {
  cells.set([min, value, max, seconds], index * BUCKET_FLOATS);
}

/** A run of intervals, in the form in which they are sent and backed up. */
export interface EncodedBuckets {
  readonly first: number;
  /** Base64 of one bucket for each interval, as the history file stores them. */
  readonly cells: string;
}

export function encodeBuckets(buckets: Buckets): EncodedBuckets {
  if (buckets.size === 0) return { first: 0, cells: "" };
  const first = Math.min(...buckets.keys());
  const cells = new Float32Array((Math.max(...buckets.keys()) - first + 1) * BUCKET_FLOATS);
  for (const [interval, bucket] of buckets) writeBucket(cells, interval - first, bucket);
  return { first, cells: Buffer.from(cells.buffer).toString("base64") };
}

export function decodeBuckets({ cells: text, first }: EncodedBuckets): Buckets {
  const bytes = Uint8Array.from(Buffer.from(text, "base64"));
  const count = Math.floor(bytes.length / (BUCKET_FLOATS * Float32Array.BYTES_PER_ELEMENT));
  const cells = new Float32Array(bytes.buffer, 0, count * BUCKET_FLOATS);
  const buckets: Buckets = new Map();
  for (let index = 0; index < count; index++) {
    const bucket = readBucket(cells, index);
    if (bucket !== undefined) buckets.set(first + index, bucket);
  }
  return buckets;
}
