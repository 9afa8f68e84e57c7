import * as z from "zod";
import { followTotal, type TotalTrack } from "../totals.ts";

/** A window takes the same memory however long it is, and however often its value changes. */
const SLICES = 60;

export const statistics = ["average", "median", "lowest", "highest", "change", "rate"] as const;
export type Statistic = (typeof statistics)[number];

/** A `consumption` falls only when it restarts. A `total` is a raw reading, which may also be wrong. Both count only rises. */
export type ValueKind = "gauge" | "consumption" | "total";

const sliceSchema = z.object({
  startMs: z.number(),
  /** For how long the value was known, and its integral over that time. */
  knownMs: z.number(),
  area: z.number(),
  lowest: z.number(),
  highest: z.number(),
  change: z.number(),
  /** A recorded value near the mean. Medians use it, because the mean itself blends steps and spikes. */
  typical: z.number().optional(),
});
type Slice = z.infer<typeof sliceSchema>;

/** Its times count from the moment of saving. */
const savedSchema = z.object({
  slices: z.array(sliceSchema),
  last: z.object({ value: z.number(), untilMs: z.number() }),
});

/** The recent past of a value, by the monotonic clock. A value counts for as long as it lasts, and gaps are left out. */
export class TimeWindow {
  readonly lengthMs: number;
  readonly sliceMs: number;
  readonly #kind: ValueKind;
  #track: TotalTrack | undefined;
  #slices: Slice[] = [];
  #last: { readonly value: number; untilMs: number } | undefined;
  #isKnown = false;

  constructor(lengthMs: number, kind: ValueKind) {
    this.lengthMs = lengthMs;
    this.sliceMs = Math.ceil(lengthMs / SLICES);
    this.#kind = kind;
  }

  /** @param value undefined begins a gap */
  record(value: number | undefined, nowMs: number): void {
    const fromMs = nowMs - this.lengthMs;
    this.#extendLast(fromMs, nowMs);
    while ((this.#slices[0]?.startMs ?? Infinity) + this.sliceMs <= fromMs) this.#slices.shift();
    this.#isKnown = value !== undefined;
    if (value === undefined) return;
    const slice = this.#sliceWith(value, nowMs);
    if (this.#last === undefined || this.#last.untilMs < fromMs) this.#track = undefined;
    else this.#countChange(slice, this.#last.value, value);
    this.#last = { value, untilMs: nowMs };
  }

  /** The next values cannot be compared with the earlier ones. What a meter has consumed stays true. */
  reset(): void {
    this.#last = undefined;
    if (this.#kind === "gauge") this.#slices = [];
  }

  /** As of the last value that was recorded. */
  get(statistic: Statistic): number {
    const { untilMs = 0, value = Number.NaN } = this.#last ?? {};
    if (statistic === "lowest") return Math.min(...this.#slices.map(({ lowest }) => lowest));
    if (statistic === "highest") return Math.max(...this.#slices.map(({ highest }) => highest));
    if (statistic === "median") return this.#median() ?? value;
    let [area, change, knownMs] = [0, 0, 0];
    for (const slice of this.#slices) {
      // The oldest slice has partly left the window.
      const share = Math.min(1, 1 + (slice.startMs - untilMs + this.lengthMs) / this.sliceMs);
      area += share * slice.area;
      change += share * slice.change;
      knownMs += share * slice.knownMs;
    }
    if (statistic === "average") return knownMs === 0 ? value : area / knownMs;
    // Dividing by the time since the start would turn the first small step into a spike.
    return Number((statistic === "rate" ? (change * 3_600_000) / this.lengthMs : change).toFixed(9));
  }

  /** @returns JSON for `restore` */
  save(nowMs: number): unknown {
    return this.#last === undefined ? null : shifted({ slices: this.#slices, last: this.#last }, -nowMs);
  }

  /** Ignores data that it cannot read. @param savedAtMs by this process's monotonic clock */
  restore(data: unknown, savedAtMs: number): void {
    const saved = savedSchema.safeParse(data).data;
    if (saved === undefined) return;
    const { last, slices } = shifted(saved, savedAtMs);
    this.#slices = slices;
    this.#last = last;
  }

  /** Ages the values from before `beforeMs`, because an outage has turned out to be longer by `byMs`. */
  backdate(beforeMs: number, byMs: number): void {
    for (const slice of this.#slices) if (slice.startMs < beforeMs) slice.startMs -= byMs;
    if (this.#last !== undefined && !this.#isKnown && this.#last.untilMs <= beforeMs)
      this.#last.untilMs -= byMs;
  }

  #countChange(slice: Slice, from: number, to: number): void {
    if (this.#kind !== "total") {
      slice.change += this.#kind === "gauge" ? to - from : Math.max(0, to - from);
      return;
    }
    const atMs = slice.startMs;
    const before = this.#track ?? { last: { value: from, atMs } };
    const { increase, takenBack, track } = followTotal(
      before,
      { value: to, atMs },
      { unit: "", restartsOften: true },
    );
    this.#track = track;
    slice.change += increase;
    if (takenBack === undefined) return;
    const wrong = this.#slices.find(({ startMs }) => startMs === takenBack.countedAtMs);
    if (wrong !== undefined) wrong.change = Math.max(0, wrong.change - takenBack.amount);
  }

  #extendLast(fromMs: number, nowMs: number): void {
    const last = this.#last;
    if (last === undefined || !this.#isKnown) return;
    last.untilMs = Math.max(last.untilMs, fromMs);
    while (last.untilMs < nowMs) {
      const slice = this.#sliceWith(last.value, last.untilMs);
      const endMs = Math.min(nowMs, slice.startMs + this.sliceMs);
      slice.knownMs += endMs - last.untilMs;
      slice.area += (endMs - last.untilMs) * last.value;
      slice.typical = nearest(slice.area / slice.knownMs, slice.typical ?? last.value, last.value);
      last.untilMs = endMs;
    }
  }

  #sliceWith(value: number, atMs: number): Slice {
    let slice = this.#slices.at(-1);
    if (slice === undefined || atMs >= slice.startMs + this.sliceMs) {
      slice = { startMs: atMs, knownMs: 0, area: 0, lowest: value, highest: value, change: 0 };
      this.#slices.push(slice);
    }
    slice.lowest = Math.min(slice.lowest, value);
    slice.highest = Math.max(slice.highest, value);
    return slice;
  }

  #median(): number | undefined {
    const known = this.#slices
      .filter(({ knownMs }) => knownMs > 0)
      .map(({ area, knownMs, typical }) => ({ knownMs, value: typical ?? area / knownMs }));
    let leftMs = known.reduce((sum, { knownMs }) => sum + knownMs, 0) / 2;
    for (const { knownMs, value } of known.sort((a, b) => a.value - b.value)) {
      leftMs -= knownMs;
      if (leftMs <= 0) return value;
    }
    return undefined;
  }
}

function nearest(target: number, one: number, other: number): number {
  return Math.abs(one - target) <= Math.abs(other - target) ? one : other;
}

function shifted({ last, slices }: z.infer<typeof savedSchema>, byMs: number): z.infer<typeof savedSchema> {
  return {
    slices: slices.map((slice) => ({ ...slice, startMs: slice.startMs + byMs })),
    last: { ...last, untilMs: last.untilMs + byMs },
  };
}
