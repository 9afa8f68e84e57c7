// Turns the readings of someone else's meter into consumption. Such a meter may restart, be replaced, or send a wrong reading.
import { HOUR_MS, MINUTE_MS, standardUnit } from "@pi-controller/schema";
import type { Channel } from "./device.ts";

/** 100 kW and 20 m³/h, which is more than a house or a small farm can draw. */
const MOST_PER_HOUR: ReadonlyMap<string, number> = new Map([
  ["Wh", 100_000],
  ["kWh", 100],
  ["MWh", 0.1],
  ["L", 20_000],
  ["m³", 20],
  ["gal", 5_300],
  ["ft³", 700],
]);

/** A reading this close to the one before a jump has returned from it. */
const RETURN_SHARE = 0.9;

/** How many jumps, and how many rises, can be undone. */
const MAX_REMEMBERED = 4;

interface Reading {
  readonly value: number;
  /** When it first had this value, in ms. */
  readonly atMs: number;
}

/** A reading that the total has jumped away from, and may return to. */
interface Jump {
  readonly from: Reading;
  readonly atMs: number;
  /** What has been counted since. */
  readonly counted: number;
  /** The rises before it. */
  readonly rises: Rise[];
}

/** A rise that was counted, and is one of the last two or larger than everything since. */
interface Rise {
  readonly from: Reading;
  readonly to: Reading;
}

export interface TotalTrack {
  readonly last: Reading;
  /** Both oldest first. */
  readonly jumps?: Jump[] | undefined;
  readonly rises?: Rise[] | undefined;
}

export interface TotalStep {
  readonly track: TotalTrack;
  /** What was consumed since the last reading. */
  readonly increase: number;
  /** An earlier increase that has turned out to be wrong, and when it was counted. */
  readonly takenBack?: { readonly amount: number; readonly countedAtMs: number };
  readonly jump?: "up" | "down";
}

export interface TotalLimits {
  readonly unit: string;
  /** Replaces the unit's default. */
  readonly maxPerHour?: number | undefined;
  /** It may be a register such as today's rain, for which a restart is more likely than a wrong reading. */
  readonly restartsOften?: boolean;
}

/** The channel that `consumed` and `today` refer to. */
export function totalChannelOf({ channels }: { readonly channels: readonly Channel[] }): Channel | undefined {
  return channels.find(({ type }) => type === "total");
}

/**
 * Takes a total's next reading. A fall counts nothing, and nor does a rise that the meter could not have measured. A fall that
 * undoes a recent rise takes that rise back.
 *
 * @param track undefined before the first reading
 */
export function followTotal(track: TotalTrack | undefined, reading: Reading, limits: TotalLimits): TotalStep {
  if (track === undefined) return { increase: 0, track: { last: reading } };
  if (reading.value === track.last.value) return { increase: 0, track };
  const known = limits.restartsOften ? withoutRestarts(track, reading) : track;
  return (
    takeBack(known, reading) ?? returnFromJump(known, reading, limits) ?? countOn(known, reading, limits)
  );
}

/** Forgets each deep fall, unless this reading carries on from just where the total was before it. */
function withoutRestarts(track: TotalTrack, { value }: Reading): TotalTrack {
  const mayReturn = ({ from }: Jump): boolean =>
    track.last.value >= from.value / 2 || (value >= from.value && value * RETURN_SHARE <= from.value);
  return { ...track, jumps: track.jumps?.filter(mayReturn) };
}

/**
 * Settles the rises that a person has corrected, so that none is taken back as well. The largest becomes a jump: if it was a wrong
 * reading, counting resumes from the reading before it when the total returns.
 *
 * @param isCorrected takes the time at which a rise was counted, in ms
 */
export function settleRises(track: TotalTrack, isCorrected: (atMs: number) => boolean): TotalTrack {
  const { jumps = [], last, rises = [] } = track;
  const sizeOf = ({ from, to }: Rise): number => to.value - from.value;
  const [largest] = rises
    .filter(({ to }) => isCorrected(to.atMs))
    .sort((one, other) => sizeOf(other) - sizeOf(one));
  if (largest === undefined) return track;
  const { from, to } = largest;
  return {
    last,
    rises: rises.filter((rise) => !isCorrected(rise.to.atMs)),
    jumps: [...jumps, { from, atMs: to.atMs, counted: last.value - to.value, rises: [] }].slice(
      -MAX_REMEMBERED,
    ),
  };
}

function takeBack(
  { jumps = [], last, rises = [] }: TotalTrack,
  { atMs, value }: Reading,
): TotalStep | undefined {
  const index = rises.findLastIndex(({ from }) => from.value <= value);
  const rise = rises[index];
  if (rise === undefined || value >= rise.to.value || value > last.value) return undefined;
  const isOld = atMs - rise.to.atMs > HOUR_MS;
  // A register that restarts each day also falls to an earlier reading.
  if (value < last.value / 2 && (rise.from.value === 0 || isOld)) return undefined;
  // A low reading can land anywhere within a true rise. Counting that again would move it to another day.
  if (isOld && value - rise.from.value > (rise.to.value - rise.from.value) / 4) return undefined;
  const amount = last.value - value;
  // With the earlier time, the same rise is still plausible if this reading is the wrong one.
  const track = {
    last: { value, atMs: rise.from.atMs },
    jumps: withCounted(jumps, -amount),
    rises: [...rises.slice(0, index), { from: rise.from, to: { value, atMs: rise.to.atMs } }],
  };
  return { increase: 0, track, takenBack: { amount, countedAtMs: rise.to.atMs } };
}

function returnFromJump(track: TotalTrack, reading: Reading, limits: TotalLimits): TotalStep | undefined {
  const { jumps = [], last } = track;
  const { value } = reading;
  const levelsOf = ({ from, rises }: Jump): number[] =>
    [from, ...rises.map((rise) => rise.from)].map((each) => each.value);
  const distanceOf = (jump: Jump): number =>
    Math.min(
      ...levelsOf(jump)
        // The way up from a restart passes the low readings of the day before.
        .filter((level) => value >= level * RETURN_SHARE && level > jump.from.value / 2)
        .map((level) => Math.abs(value - level - (isRecent(jump, reading) ? 0 : jump.counted))),
    );
  const [jump] = jumps
    .filter((each) => distanceOf(each) < Math.abs(value - last.value))
    .sort((one, other) => distanceOf(one) - distanceOf(other));
  if (jump === undefined) return undefined;
  const before = {
    last: jump.from,
    rises: jump.rises,
    jumps: withCounted(jumps.slice(0, jumps.indexOf(jump)), -jump.counted),
  };
  const step = isPlausible(jump.from, reading, limits) ? riseTo(before, reading) : takeBack(before, reading);
  if (step === undefined) return jumpTo(track, reading);
  const balance = step.increase - (step.takenBack?.amount ?? 0) - jump.counted;
  if (balance >= 0 || !isRecent(jump, reading)) return { track: step.track, increase: Math.max(0, balance) };
  return {
    track: step.track,
    increase: 0,
    takenBack: { amount: -balance, countedAtMs: step.takenBack?.countedAtMs ?? jump.atMs },
  };
}

function isRecent(jump: Jump, { atMs }: Reading): boolean {
  return atMs - jump.atMs < HOUR_MS;
}

function countOn(track: TotalTrack, reading: Reading, limits: TotalLimits): TotalStep {
  const { jumps = [], last } = track;
  if (!isPlausible(last, reading, limits)) return jumpTo(track, reading);
  // A small dip is climbed again without counting. If it lasts, the reading before it was the wrong one.
  const isInDip = jumps.some(
    (jump) =>
      reading.value < jump.from.value &&
      last.value >= jump.from.value * RETURN_SHARE &&
      isRecent(jump, reading),
  );
  return isInDip ? { increase: 0, track: { ...track, last: reading } } : riseTo(track, reading);
}

function riseTo({ jumps = [], last, rises = [] }: TotalTrack, reading: Reading): TotalStep {
  const { value } = reading;
  const increase = value - last.value;
  const mayReturn = (jump: Jump): boolean => {
    const { counted, from } = jump;
    const gap = Math.abs(from.value + counted - value);
    if (isRecent(jump, reading) && counted < gap / 4) return true;
    // After a restart, an ordinary rise can soon look like a return.
    return counted < (gap > value ? gap / 10 : gap);
  };
  const standsOut = ({ from, to }: Rise): boolean =>
    to.value === last.value || value - to.value < to.value - from.value;
  const track = {
    last: reading,
    jumps: withCounted(jumps, increase).filter(mayReturn),
    rises: [...rises.filter(standsOut).slice(0, MAX_REMEMBERED - 1), { from: last, to: reading }],
  };
  return { increase, track };
}

function jumpTo({ jumps = [], last, rises = [] }: TotalTrack, reading: Reading): TotalStep {
  const jump = reading.value > last.value ? "up" : "down";
  // Of several wrong readings in a row, none is worth returning to.
  const isDoubtful = last.value === 0 || (rises.length === 0 && jumps.length > 0);
  const all = isDoubtful ? jumps : [...jumps, { from: last, atMs: reading.atMs, counted: 0, rises }];
  return { increase: 0, track: { last: reading, jumps: all.slice(-MAX_REMEMBERED) }, jump };
}

function withCounted(jumps: readonly Jump[], amount: number): Jump[] {
  return jumps.map((jump) => ({ ...jump, counted: jump.counted + amount }));
}

function isPlausible(from: Reading, to: Reading, { maxPerHour, unit }: TotalLimits): boolean {
  // Readings may arrive late or in batches. An owner who sets a limit wants it kept more closely.
  const allowanceMs = maxPerHour === undefined ? HOUR_MS : MINUTE_MS;
  const hours = (allowanceMs + Math.max(0, to.atMs - from.atMs)) / HOUR_MS;
  const increase = to.value - from.value;
  return (
    increase >= 0 && increase <= hours * (maxPerHour ?? MOST_PER_HOUR.get(standardUnit(unit)) ?? Infinity)
  );
}
