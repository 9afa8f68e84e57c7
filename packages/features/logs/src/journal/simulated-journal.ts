import { cleanText } from "@pi-controller/hosts";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { KERNEL_UNIT, priorities } from "../contract/index.ts";
import { sequenceNumberOf, toJournaldCursor } from "./cursor.ts";
import { isOfUnit, type Journal, type JournalRecord, type JournalScan } from "./journal.ts";

export type SimulatedLine = Pick<JournalRecord, "message"> & Partial<Omit<JournalRecord, "cursor">>;

export interface SimulatedJournalOptions {
  /** The most records that are kept. */
  readonly capacity?: number;
  /** Supplies the lines that were logged since its last call, so that a simulated machine needs no timer. */
  readonly source?: () => readonly SimulatedLine[];
}

const ID = "0".repeat(32);
const BATCH_RECORDS = 100;
const FOLLOW_INTERVAL_MS = 250;

/** A journal in memory, for simulated machines and tests. */
export class SimulatedJournal implements Journal {
  readonly #clock: Clock;
  readonly #options: SimulatedJournalOptions;
  readonly #records: (JournalRecord & { readonly boot: number })[] = [];
  #written = 0;
  #boot = 0;

  constructor(clock: Clock, options: SimulatedJournalOptions = {}) {
    this.#clock = clock;
    this.#options = options;
  }

  write(line: SimulatedLine): void {
    this.#records.push({
      timeMs: this.#clock.now(),
      severity: priorities.indexOf("info"),
      facility: 1,
      unit: null,
      identifier: null,
      pid: null,
      ...line,
      message: cleanText(line.message),
      cursor: `${ID}.${(++this.#written).toString(16)}.${ID}.0.0.0`,
      boot: this.#boot,
    });
    if (this.#records.length > (this.#options.capacity ?? 5_000)) this.#records.shift();
  }

  reboot(): void {
    this.#boot++;
  }

  async *scan(scan: JournalScan, signal: AbortSignal): AsyncGenerator<readonly JournalRecord[]> {
    if (scan.cursor !== undefined) toJournaldCursor(scan.cursor);
    if (this.#boot + (scan.boot ?? 0) < 0) {
      throw new MeshError("FAILED_PRECONDITION", `The journal has no boot ${scan.boot}`);
    }
    let { cursor } = scan;
    for (;;) {
      signal.throwIfAborted();
      const batch = this.#select({ ...scan, cursor }).slice(0, BATCH_RECORDS);
      cursor = batch.at(-1)?.cursor ?? cursor;
      if (batch.length > 0) yield batch;
      else if (scan.direction === "follow") await sleep(this.#clock, FOLLOW_INTERVAL_MS, signal);
      else return;
    }
  }

  async has(cursor: string): Promise<boolean> {
    return this.#records.some((record) => record.cursor === cursor);
  }

  async units(): Promise<readonly string[]> {
    const units = this.#select({ direction: "forward" }).flatMap(({ unit }) => unit ?? []);
    return [...new Set(units)].filter((unit) => unit !== KERNEL_UNIT);
  }

  #select({ boot, cursor, direction, priority = "debug", unit }: JournalScan): JournalRecord[] {
    for (const line of this.#options.source?.() ?? []) this.write(line);
    const sign = direction === "backward" ? -1 : 1;
    const from = cursor === undefined ? undefined : sequenceNumberOf(cursor);
    const selected = this.#records.filter(
      (record) =>
        (from === undefined || sign * (sequenceNumberOf(record.cursor) - from) > 0) &&
        (boot === undefined || record.boot === this.#boot + boot) &&
        (unit === undefined || isOfUnit(record, unit)) &&
        record.severity <= priorities.indexOf(priority),
    );
    return direction === "backward" ? selected.toReversed() : selected;
  }
}
