import {
  type Clock,
  errorMessage,
  type Logger,
  type NodeClock,
  SerialQueue,
  type Service,
  SingleTimer,
} from "@pi-controller/runtime";
import { HOUR_MS, MeshError, MINUTE_MS } from "@pi-controller/schema";
import { type Buckets, type Column, keyOf, NODE_SERIES, type ReadableBuckets, toMap } from "./bucket.ts";
import { Recorder } from "./recording/recorder.ts";
import type { WrongRise } from "./recording/sensor-totals.ts";
import type { Adjustment } from "./store/adjust.ts";
import { HistoryStore, type Measurements, type Span } from "./store/history-store.ts";
import { MINUTES, ROWS } from "./store/layout.ts";
import type { PageFile } from "./store/page-file.ts";

/** One page of minutes. A power cut loses at most this much. */
export const FLUSH_MS = ROWS * MINUTE_MS;
/** A timer that fires slightly early must not start another minute. */
const MIN_TICK_MS = 1_000;
/** Meters round their sums to six decimals. */
const ROUNDING_ERROR = 1e-5;
const MAX_WAITING_REQUESTS = 64;

export interface LocalHistoryComponents {
  readonly clock: Clock;
  readonly nodeClock: Pick<NodeClock, "isKnown" | "now">;
  readonly file: PageFile;
  readonly logger: Logger;
}

/** This node's history: the values being recorded, and those in the file. */
export class LocalHistory implements Service {
  readonly name = "history";
  readonly recorder: Recorder;
  readonly #components: LocalHistoryComponents;
  readonly #timer: SingleTimer;
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING_REQUESTS,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many requests for history are waiting"),
  });
  #store: HistoryStore | undefined;
  #isRunning = false;
  /** The number of the period of `FLUSH_MS` in which the last tick fell. */
  #period: number | undefined;
  #flushing: Promise<void> | undefined;
  #saveError: string | undefined;

  constructor(components: LocalHistoryComponents) {
    this.#components = components;
    this.recorder = new Recorder(components);
    this.#timer = new SingleTimer(components.clock, () => this.#tick());
  }

  async start(): Promise<void> {
    this.#isRunning = true;
    this.#period = undefined;
    this.#tick();
  }

  async stop(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    this.#timer.cancel();
    this.recorder.closeMinute(this.knownTime());
    await this.#flush();
    await this.#queue.always(() => this.#components.file.close());
    this.#store = undefined;
  }

  /** Resolves when the writes that have begun are over. */
  async settled(): Promise<void> {
    await this.#flushing;
  }

  /** Unix time in ms, or undefined while the node does not know it. */
  knownTime(): number | undefined {
    const { nodeClock } = this.#components;
    return nodeClock.isKnown() ? nodeClock.now() : undefined;
  }

  /** Why new values are not being saved, as sentences for users. */
  problem(): string | undefined {
    if (this.knownTime() === undefined) {
      return "This node's clock is not set, so the times shown are estimates. New values are saved once it is set.";
    }
    return this.#saveError && `New values cannot be saved: ${this.#saveError.slice(0, 400)}.`;
  }

  /** Why the last save has failed; undefined if it has not. */
  get saveError(): string | undefined {
    return this.#saveError;
  }

  /** The columns that are being recorded, and then the others that have a history. */
  columns(): Promise<Column[]> {
    return this.#request(async (store) => {
      const unsaved = this.recorder.unsaved(this.#components.nodeClock.now()).map(({ column }) => column);
      const all = [...this.recorder.columns(), ...store.columns(), ...unsaved];
      return [...Map.groupBy(all, keyOf).values()].flatMap((same) => same.slice(0, 1));
    });
  }

  /** Like `scan`, but gives each column as a map that `convert` may keep or change. */
  read<Result>(
    columns: readonly Column[],
    span: Span,
    convert: (column: Column, buckets: Buckets) => Result,
  ): Promise<Map<Column, Result>> {
    return this.scan(columns, span, (column, buckets) => convert(column, toMap(buckets)));
  }

  /** @param convert reduces a column's buckets before the next is read, which bounds the memory */
  scan<Result>(
    columns: readonly Column[],
    span: Span,
    convert: (column: Column, buckets: ReadableBuckets) => Result,
  ): Promise<Map<Column, Result>> {
    return this.#request(async (store) => {
      const unsaved = this.recorder.unsaved(this.#components.nodeClock.now());
      const results = new Map<Column, Result>();
      for await (const [column, buckets] of store.read(columns, span, unsaved)) {
        results.set(column, convert(column, buckets));
      }
      return results;
    });
  }

  /** The end of the last minute before a time in which the node recorded metrics, in Unix ms. It is 0 if that is unknown. */
  async lastRunningMs(beforeMs: number): Promise<number> {
    const span = { tier: MINUTES, fromMs: 0, toMs: Math.floor(beforeMs / MINUTE_MS) * MINUTE_MS };
    try {
      const columns = (await this.columns()).filter(({ series }) => series === NODE_SERIES);
      const ends = await this.read(columns, span, (_, minutes) => Math.max(-1, ...minutes.keys()) + 1);
      return Math.max(0, ...ends.values()) * MINUTE_MS;
    } catch (error) {
      this.#components.logger.debug({ error }, "Cannot tell when this node last ran");
      return 0;
    }
  }

  putHours(hours: ReadonlyMap<Column, Buckets>): Promise<void> {
    return this.#request((store) => store.putHours(hours));
  }

  /** See `HistoryStore.takeIn`. */
  takeIn(measurements: Measurements): Promise<void> {
    return this.#request((store) => store.takeIn(measurements));
  }

  /** Sets what a total has counted in a period. @returns the earlier sum */
  setTotal(column: Column, period: Omit<Adjustment, "change">, total: number): Promise<number> {
    return this.#request(async (store) => {
      this.recorder.closeMinute(this.knownTime());
      await this.#save();
      return store.adjust(column, { ...period, change: () => total });
    });
  }

  /** Removes an increase that came from a wrong reading. It writes only if that was saved already, and logs a failure. */
  takeBack(series: string, { amount, channel, countedAtMs }: WrongRise): void {
    const { logger, nodeClock } = this.#components;
    const column = this.recorder.columns().find((each) => each.series === series && each.name === channel);
    if (column === undefined) return;
    const nowMs = nodeClock.now();
    const fromMs = Math.floor((Math.min(countedAtMs, nowMs) - MINUTE_MS) / HOUR_MS) * HOUR_MS;
    this.#request(async (store) => {
      const left = this.recorder.takeBack(column, amount);
      if (left > ROUNDING_ERROR)
        await store.adjust(column, { fromMs, toMs: nowMs, nowMs, change: (sum) => sum - left });
    }).catch((error: unknown) =>
      logger.warn({ device: series, error }, "Failed to take back a wrong reading"),
    );
  }

  erase(series: string): Promise<void> {
    return this.#request(async (store) => {
      await store.erase(series);
      this.recorder.discard(series);
    });
  }

  /** @throws MeshError UNAVAILABLE if the disk fails, or the node is stopping; RESOURCE_EXHAUSTED */
  async #request<Result>(use: (store: HistoryStore) => Promise<Result>): Promise<Result> {
    if (!this.#isRunning) throw new MeshError("UNAVAILABLE", "This node is starting or shutting down");
    try {
      return await this.#queue.run(async () => use(await this.#open()));
    } catch (error) {
      const code = error instanceof MeshError ? error.code : "UNAVAILABLE";
      throw new MeshError(code, `Cannot use the history file: ${errorMessage(error)}`, { cause: error });
    }
  }

  async #open(): Promise<HistoryStore> {
    this.#store ??= await HistoryStore.open(this.#components.file, this.#components.logger);
    return this.#store;
  }

  #tick(): void {
    const nowMs = this.knownTime();
    this.recorder.closeMinute(nowMs);
    if (nowMs === undefined) {
      this.#timer.set(MINUTE_MS);
      return;
    }
    const minute = Math.floor((nowMs + MIN_TICK_MS) / MINUTE_MS);
    this.#timer.set((minute + 1) * MINUTE_MS - nowMs);
    // On the boundaries of pages, so that each is written once, and a torn write cannot damage older values.
    const period = Math.floor((minute * MINUTE_MS) / FLUSH_MS);
    if (this.#period !== undefined && period !== this.#period) {
      this.#flushing ??= this.#flush().finally(() => {
        this.#flushing = undefined;
      });
    }
    this.#period = period;
  }

  /** Never rejects: what cannot be saved waits for the next flush. */
  async #flush(): Promise<void> {
    const { logger } = this.#components;
    try {
      await this.#queue.always(() => this.#save());
      if (this.#saveError !== undefined) logger.info({}, "History is being saved again");
      this.#saveError = undefined;
    } catch (error) {
      if (this.#saveError === undefined) logger.warn({ error }, "Failed to save history");
      this.#saveError = errorMessage(error);
    }
  }

  async #save(): Promise<void> {
    const records = this.recorder.dated();
    const store = await this.#open();
    const refused = await store.stage(records);
    this.recorder.release(records.filter(({ column }) => refused?.series.has(column.series) !== true));
    await store.commit();
    if (refused !== undefined) throw refused.error;
  }
}
