// One node's history as daily values, which is what backups hold.
import { instantOf, timeZoneOrUtc, utcOffsetMs } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, MeshError } from "@pi-controller/schema";
import {
  type Buckets,
  type Column,
  decodeBuckets,
  encodeBuckets,
  mergeHours,
  NODE_SERIES,
  type ReadableBuckets,
} from "../bucket.ts";
import { MAX_CHANNELS } from "../contract/index.ts";
import type { LocalHistory } from "../local-history.ts";
import { DAYS_KEPT } from "../period.ts";
import type { Span } from "../store/history-store.ts";
import { HOURS } from "../store/layout.ts";
import type { SavedChannel, SavedSeries } from "./saved.ts";

/** A bucket that covers more stands for a whole day. The margin allows for a clock that was corrected. */
const LONGEST_HOUR_SECONDS = 3_900;

export interface KeptDays extends Span {
  /** The first date, in days since 1970. */
  readonly firstDay: number;
  /** The start of each day, and the end of the last. */
  readonly limitsMs: readonly number[];
}

/** The mesh's complete days that are kept in full. */
export function keptDays(nowMs: number, timeZone: string | undefined): KeptDays {
  const zone = timeZoneOrUtc(timeZone);
  const firstDay = Math.floor((nowMs + utcOffsetMs(nowMs, zone)) / DAY_MS) - (DAYS_KEPT - 1);
  const limitsMs = Array.from({ length: DAYS_KEPT }, (_, index) =>
    instantOf((firstDay + index) * DAY_MS, zone),
  );
  const fromMs = Math.floor(Math.min(...limitsMs) / HOUR_MS) * HOUR_MS;
  return {
    tier: HOURS,
    fromMs,
    toMs: Math.ceil(Math.max(...limitsMs) / HOUR_MS) * HOUR_MS,
    firstDay,
    limitsMs,
  };
}

export function isKept(day: number, { firstDay }: KeptDays): boolean {
  return day >= firstDay && day < firstDay + DAYS_KEPT - 1;
}

function daysOf({ type }: Column, hours: ReadableBuckets, { firstDay, limitsMs, toMs }: KeptDays): Buckets {
  return new Map(
    [...mergeHours(type, hours, limitsMs, toMs)].map(([index, bucket]) => [firstDay + index, bucket]),
  );
}

export async function saveDays(
  history: LocalHistory,
  nowMs: number,
  timeZone?: string,
): Promise<SavedSeries[]> {
  const span = keptDays(nowMs, timeZone);
  const saved = await history.scan(await history.columns(), span, (column, hours) => {
    const days = daysOf(column, hours, span);
    return days.size === 0 ? [] : [encodeDays(column, days)];
  });
  return [...Map.groupBy(saved, ([{ series }]) => series)]
    .map(([series, entries]) => ({
      ...(series === NODE_SERIES ? {} : { device: series }),
      channels: entries.flatMap(([, channels]) => channels).slice(0, MAX_CHANNELS),
    }))
    .filter(({ channels }) => channels.length > 0);
}

/**
 * Stores each saved day in which this node has measured nothing, as a single point at noon.
 *
 * @throws MeshError FAILED_PRECONDITION while the time is unknown
 */
export async function fillDays(
  history: LocalHistory,
  { device, channels }: SavedSeries,
  timeZone?: string,
): Promise<void> {
  const nowMs = history.knownTime();
  if (nowMs === undefined)
    throw new MeshError("FAILED_PRECONDITION", "The node's clock is not set yet", {
      manual: "concepts/clocks",
    });
  const span = keptDays(nowMs, timeZone);
  const saved = new Map<Column, Buckets>(
    channels.map((channel) => {
      const { name, type, unit, decimals } = channel;
      return [{ series: device ?? NODE_SERIES, name, type, unit, decimals }, decodeDays(channel)];
    }),
  );
  const missing = await history.scan([...saved.keys()], span, (column, hours): Buckets => {
    const measured = daysOf(column, hours, span);
    const days = [...(saved.get(column) ?? [])].filter(([day]) => isKept(day, span) && !measured.has(day));
    return new Map(days.map(([day, bucket]) => [noonOf(day, timeZone), bucket]));
  });
  await history.putHours(missing);
}

/**
 * Makes way for another node's hours. A day would count twice if it had both its hours and the single point of `fillDays`. So this
 * erases the stored points whose days have arrived, and then leaves out the arriving points whose days are stored.
 *
 * @returns the hours to store
 */
export async function withoutDoubledDays(
  history: LocalHistory,
  arrived: ReadonlyMap<Column, Buckets>,
  nowMs: number,
  timeZone: string | undefined,
): Promise<Map<Column, Buckets>> {
  const span = keptDays(nowMs, timeZone);
  const pointsCoveredBy = (column: Column, hours: Buckets, others: Buckets): number[] =>
    [...daysOf(column, others, span)].flatMap(([day, { seconds }]) => {
      const noon = noonOf(day, timeZone);
      const pointSeconds = hours.get(noon)?.seconds ?? 0;
      return pointSeconds > LONGEST_HOUR_SECONDS && seconds > pointSeconds - LONGEST_HOUR_SECONDS ? noon : [];
    });
  const kept = new Map<Column, Buckets>();
  const erased = await history.read([...arrived.keys()], span, (column, stored): Buckets => {
    const hours = new Map(arrived.get(column));
    const replaced = pointsCoveredBy(column, stored, hours);
    for (const noon of replaced) stored.delete(noon);
    for (const noon of pointsCoveredBy(column, hours, stored)) hours.delete(noon);
    kept.set(column, hours);
    return new Map(replaced.map((noon) => [noon, { min: 0, value: 0, max: 0, seconds: 0 }]));
  });
  await history.putHours(erased);
  return kept;
}

/** @returns hours since 1970 */
function noonOf(day: number, timeZone: string | undefined): number {
  return Math.floor(instantOf((day + 0.5) * DAY_MS, timeZoneOrUtc(timeZone)) / HOUR_MS);
}

function encodeDays({ name, type, unit, decimals }: Column, days: Buckets): SavedChannel {
  const { cells, first } = encodeBuckets(days);
  return { name, type, unit, decimals, firstDay: first, days: cells };
}

export function decodeDays({ firstDay, days }: SavedChannel): Buckets {
  return decodeBuckets({ first: firstDay, cells: days });
}
