// One node's history as daily values, which is what backups hold.
import { MeshError } from "@pi-controller/schema";
import {
  BUCKET_FLOATS,
  type Buckets,
  type Column,
  DAY_MS,
  downsample,
  HOUR_MS,
  NODE_SERIES,
  readBucket,
  writeBucket,
} from "../bucket.ts";
import { MAX_CHANNELS } from "../contract/index.ts";
import type { LocalHistory } from "../local-history.ts";
import { DAYS_KEPT } from "../period.ts";
import type { Span } from "../store/history-store.ts";
import { HOURS } from "../store/layout.ts";
import type { SavedChannel, SavedSeries } from "./saved.ts";

const HOURS_PER_DAY = DAY_MS / HOUR_MS;
const BUCKET_BYTES = BUCKET_FLOATS * Float32Array.BYTES_PER_ELEMENT;

/** The complete UTC days that are kept in full. */
export function keptDays(nowMs: number): Span {
  const toMs = Math.floor(nowMs / DAY_MS) * DAY_MS;
  return { tier: HOURS, fromMs: toMs - (DAYS_KEPT - 1) * DAY_MS, toMs };
}

export function isKept(day: number, { fromMs, toMs }: Span): boolean {
  return day * DAY_MS >= fromMs && day * DAY_MS < toMs;
}

export async function saveDays(history: LocalHistory, nowMs: number): Promise<SavedSeries[]> {
  const saved = await history.read(await history.columns(), keptDays(nowMs), (column, hours) =>
    hours.size === 0 ? [] : [encodeDays(column, downsample(column.type, hours, HOURS_PER_DAY))],
  );
  return [...Map.groupBy(saved, ([{ series }]) => series)]
    .map(([series, entries]) => ({
      ...(series === NODE_SERIES ? {} : { device: series }),
      channels: entries.flatMap(([, channels]) => channels).slice(0, MAX_CHANNELS),
    }))
    .filter(({ channels }) => channels.length > 0);
}

/**
 * Stores each saved day in which this node has measured nothing, as a single point at noon UTC.
 *
 * @throws MeshError FAILED_PRECONDITION while the time is unknown
 */
export async function fillDays(history: LocalHistory, { device, channels }: SavedSeries): Promise<void> {
  const nowMs = history.knownTime();
  if (nowMs === undefined)
    throw new MeshError("FAILED_PRECONDITION", "The node's clock is not set yet", {
      manual: "concepts/clocks",
    });
  const span = keptDays(nowMs);
  const saved = new Map<Column, Buckets>(
    channels.map((channel) => {
      const { name, type, unit, decimals } = channel;
      return [{ series: device ?? NODE_SERIES, name, type, unit, decimals }, decodeDays(channel)];
    }),
  );
  const missing = await history.read([...saved.keys()], span, (column, hours): Buckets => {
    const measured = downsample(column.type, hours, HOURS_PER_DAY);
    const days = [...(saved.get(column) ?? [])].filter(([day]) => isKept(day, span) && !measured.has(day));
    return new Map(days.map(([day, bucket]) => [(day + 0.5) * HOURS_PER_DAY, bucket]));
  });
  await history.putHours(missing);
}

function encodeDays({ name, type, unit, decimals }: Column, days: Buckets): SavedChannel {
  const firstDay = Math.min(...days.keys());
  const cells = new Float32Array((Math.max(...days.keys()) - firstDay + 1) * BUCKET_FLOATS);
  for (const [day, bucket] of days) writeBucket(cells, day - firstDay, bucket);
  return { name, type, unit, decimals, firstDay, days: Buffer.from(cells.buffer).toString("base64") };
}

export function decodeDays({ firstDay, days }: SavedChannel): Buckets {
  const bytes = Uint8Array.from(Buffer.from(days, "base64"));
  const count = Math.floor(bytes.length / BUCKET_BYTES);
  const cells = new Float32Array(bytes.buffer, 0, count * BUCKET_FLOATS);
  const buckets: Buckets = new Map();
  for (let index = 0; index < count; index++) {
    const bucket = readBucket(cells, index);
    if (bucket !== undefined) buckets.set(firstDay + index, bucket);
  }
  return buckets;
}
