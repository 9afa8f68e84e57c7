import { UsageError } from "./usage-error.ts";

/** Lower case only, because `1M` may mean a month. */
const UNITS: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^ms$/, 1],
  [/^(s|sec(ond)?s?)$/, 1_000],
  [/^(m|min(ute)?s?)$/, 60_000],
  [/^(h|h(ou)?rs?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 604_800_000],
];
const PART = /(\d+(?:\.\d+)?)\s*([a-z]+)\s*/g;

/** The API puts the unit at the end of a field's name, as in `ttl-ms`. */
const FIELD_UNITS: ReadonlyMap<string, number> = new Map([
  ["ms", 1],
  ["seconds", 1_000],
  ["hours", 3_600_000],
  ["days", 86_400_000],
]);

export interface DurationField {
  /** The flag without its unit, such as `ttl`. */
  readonly flag: string;
  /** The unit of a plain number, such as `hours`. */
  readonly unit: string;
  readonly unitMs: number;
}

/** @returns undefined unless the flag ends in a unit of time */
export function durationField(flag: string): DurationField | undefined {
  const [, name = "", unit = ""] = /^(.+)-(\w+)$/.exec(flag) ?? [];
  const unitMs = FIELD_UNITS.get(unit);
  return unitMs === undefined ? undefined : { flag: name, unit, unitMs };
}

/** Parses `30s`, `1h30m` or `1 hour 30 min`. @returns milliseconds; undefined for any other text */
export function parseDuration(text: string): number | undefined {
  if (text === "" || text.replace(PART, "") !== "") return undefined;
  let totalMs = 0;
  for (const [, count, unit = ""] of text.matchAll(PART)) {
    const [, unitMs] = UNITS.find(([names]) => names.test(unit)) ?? [];
    if (unitMs === undefined) return undefined;
    totalMs += Number(count) * unitMs;
  }
  return Math.round(totalMs);
}

/** @returns the duration in the field's unit. @throws UsageError */
export function readDuration(text: string, { flag, unit, unitMs }: DurationField): number {
  if (/^-?\d+(\.\d+)?$/.test(text)) return Number(text);
  const ms = parseDuration(text);
  if (ms === undefined)
    throw new UsageError(`--${flag} must be a duration such as 30s, 10m or 1h30m, not “${text}”`);
  if (ms % unitMs !== 0) throw new UsageError(`--${flag} must be a whole number of ${unit}, not ${text}`);
  return ms / unitMs;
}

/** For a name that has no unit in it: `--ttl 30` must not silently mean 30 ms. @throws UsageError for a plain number */
export function requireUnit(name: string, text: string): void {
  if (/^\d+(\.\d+)?$/.test(text) && Number(text) !== 0) {
    throw new UsageError(`${name} needs a unit, such as ${text}s, ${text}m, ${text}h or ${text}d`);
  }
}

/** Turns an age such as `10m`, a date, or a time in any zone into an RFC 3339 time in UTC. Other text is returned as it is. */
export function readTime(text: string, nowMs: number = Date.now()): string {
  const ageMs = parseDuration(text);
  const dateMs = /^\d{4}-\d\d-\d\d/.test(text)
    ? Date.parse(text.length === 10 ? `${text}T00:00` : text)
    : Number.NaN;
  const time = new Date(ageMs === undefined ? dateMs : nowMs - ageMs);
  return Number.isNaN(time.getTime()) ? text : time.toISOString();
}
