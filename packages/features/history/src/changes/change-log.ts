import type { DeviceInfo, DeviceState } from "@pi-controller/device-model";
import { errorMessage, SerialQueue, type Service, SingleTimer } from "@pi-controller/runtime";
import { MeshError, MINUTE_MS } from "@pi-controller/schema";
import type { LocalHistory, LocalHistoryComponents } from "../local-history.ts";
import type { ChangeStore, Found, Search } from "./change-store.ts";
import { type Entry, isDoorOrAlarm, type Snapshot, snapshotOf, thinned } from "./entry.ts";

/** The budget for writes: one page in this time. A power cut loses at most this much. */
export const PAGE_INTERVAL_MS = 30 * MINUTE_MS;
/** A node that has been quiet may write this many pages sooner. */
const BURST_PAGES = 4;
/** Changes come in groups, such as a door that opens and closes, which should share a page. */
const WRITE_DELAY_MS = MINUTE_MS;
/** Doors and alarms may draw on half a day of the budget. */
const URGENT_BURST_PAGES = 24;
const URGENT_DELAY_MS = 1_000;
/** For each device. It is about as many as fit into a page. */
const MAX_UNSAVED = 1_000;
/** Few enough changes to fit into one page. */
const COPIED_PER_PAGE = 250;
/** Changes within one millisecond are dated up to this far ahead. */
export const MAX_SPREAD_MS = 1_000;
const MAX_WAITING_REQUESTS = 64;
const UNCLEAN_STOP = "it lost power or crashed, up to 45 minutes after this time";

interface Unsaved {
  readonly monotonicMs: number;
  /** Unix time in ms; undefined until the node knows the time. */
  readonly atMs: number | undefined;
  readonly snapshot: Snapshot;
}

export interface ChangeLogComponents extends LocalHistoryComponents {
  readonly history: Pick<LocalHistory, "knownTime" | "lastRunningMs">;
}

/** The changes of this node's devices: those that wait in memory, and those in the file. */
export class ChangeLog implements Service {
  readonly name = "device changes";
  readonly #components: ChangeLogComponents;
  readonly #timer: SingleTimer;
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING_REQUESTS,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many requests for changes are waiting"),
  });
  /** The last change of each device that is being recorded. */
  readonly #latest = new Map<string, { readonly state: DeviceState; readonly snapshot: Snapshot }>();
  readonly #unsaved = new Map<string, Unsaved[]>();
  /** The time of each device's newest entry of this run, in Unix ms. */
  readonly #lastAtMs = new Map<string, number>();
  /** Devices whose stored changes were checked for an unclean stop. */
  readonly #checked = new Set<string>();
  #store: ChangeStore | undefined;
  #startedMs = 0;
  /** The monotonic time at which the write budget is fully restored. */
  #paidUntilMs = Number.NEGATIVE_INFINITY;
  #isRunning = false;
  /** The monotonic time at which the last write alone is paid for. */
  #lastPaidMs = Number.NEGATIVE_INFINITY;
  /** The monotonic time of the next write, until that has ended. */
  #dueMs = Number.POSITIVE_INFINITY;
  #isUrgent = false;
  #saveError: string | undefined;

  constructor(components: ChangeLogComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => void this.#flush());
  }

  async start(): Promise<void> {
    this.#isRunning = true;
    this.#startedMs = this.#components.clock.monotonic();
  }

  async stop(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    this.#timer.cancel();
    for (const name of this.#latest.keys()) this.#add(name, { status: "offline", values: {} });
    this.#latest.clear();
    await this.#flush();
    await this.#queue.always(() => this.#components.file.close());
    this.#store = undefined;
  }

  /** Resolves when the writes that have begun are over. */
  settled(): Promise<void> {
    return this.#queue.drained();
  }

  /** Why new changes are not being saved, as a sentence for users. */
  problem(): string | undefined {
    if (this.#components.history.knownTime() === undefined) {
      return "This node's clock is not set, so the times shown are estimates. New changes are saved once it is set.";
    }
    return this.#saveError && `New changes cannot be saved: ${this.#saveError.slice(0, 400)}.`;
  }

  /** Why the last save has failed; undefined if it has not. */
  get saveError(): string | undefined {
    return this.#saveError;
  }

  /** Takes every state of a device, and keeps those that are changes. */
  record(device: DeviceInfo, state: DeviceState): void {
    const snapshot = snapshotOf(device, state, this.#latest.get(device.name)?.state);
    if (snapshot === undefined) return;
    this.#isUrgent ||= isDoorOrAlarm(device) && this.#latest.has(device.name);
    this.#latest.set(device.name, { state, snapshot });
    this.#add(device.name, snapshot);
  }

  /** Records that a device was deleted, or moved to another node. */
  end(name: string): void {
    if (this.#latest.delete(name)) this.#add(name, { status: "removed", values: {} });
  }

  /** @returns undefined if this node has no changes of the device. @throws MeshError UNAVAILABLE; RESOURCE_EXHAUSTED */
  find(name: string, search: Search): Promise<Found | undefined> {
    return this.#request(async (store) => {
      await this.#markUncleanStops(store);
      const unsaved = this.#dated(this.#unsaved.get(name) ?? []);
      return unsaved.length > 0 || store.has(name) ? store.find(name, search, unsaved) : undefined;
    });
  }

  /** A device that still exists starts again with its current state. @returns whether it had changes. @throws as `find` */
  erase(name: string): Promise<boolean> {
    return this.#request(async (store) => {
      const hadChanges = store.has(name) || this.#unsaved.has(name);
      await store.erase(name);
      this.#unsaved.delete(name);
      const current = this.#latest.get(name)?.snapshot;
      if (current !== undefined) this.#add(name, { ...current, by: undefined });
      return hadChanges;
    });
  }

  /** Adds those changes of a backup that are older than all that this node has. @param saved oldest first @throws as `find` */
  restore(name: string, saved: readonly Entry[]): Promise<void> {
    return this.#request(async (store) => {
      const unsaved = this.#dated(this.#unsaved.get(name) ?? []);
      const { next: oldest } = await store.find(name, { fromMs: 0, toMs: 0, limit: 0 }, unsaved);
      const entries = saved.filter(({ atMs }) => oldest === undefined || atMs < oldest.atMs);
      const last = entries.at(-1);
      if (last === undefined) return;
      const snapshot = { status: "offline", values: {}, note: "the restored backup ends here" } as const;
      if (last === saved.at(-1)) entries.push({ atMs: last.atMs + 1, snapshot });
      await store.append(new Map([[name, entries]]));
    });
  }

  /** Adds the changes from a device's former node or name, unless it has them already. @param earlier oldest first @throws as `find` */
  takeIn(name: string, earlier: readonly Entry[]): Promise<void> {
    return this.#request(async (store) => {
      const search = {
        fromMs: earlier[0]?.atMs ?? 0,
        toMs: (earlier.at(-1)?.atMs ?? 0) + 1,
        limit: Infinity,
      };
      const { entries } = await store.find(name, search, this.#dated(this.#unsaved.get(name) ?? []));
      const known = new Set(entries.map(({ atMs }) => atMs));
      const missing = earlier.filter(({ atMs }) => !known.has(atMs));
      for (let first = 0; first < missing.length; first += COPIED_PER_PAGE)
        await store.append(new Map([[name, missing.slice(first, first + COPIED_PER_PAGE)]]));
    });
  }

  #add(name: string, snapshot: Snapshot): void {
    const { clock, history } = this.#components;
    const nowMs = history.knownTime();
    const atMs = nowMs === undefined ? undefined : distinctTime(nowMs, this.#lastAtMs.get(name));
    if (atMs !== undefined) this.#lastAtMs.set(name, atMs);
    const unsaved = this.#unsaved.get(name) ?? [];
    unsaved.push({ monotonicMs: clock.monotonic(), atMs, snapshot });
    if (unsaved.length > MAX_UNSAVED) unsaved.push(...thinned(unsaved.splice(MAX_UNSAVED - 1), 1));
    this.#unsaved.set(name, unsaved);
    this.#schedule();
  }

  #schedule(): void {
    if (!this.#isRunning || this.#unsaved.size === 0) return;
    const nowMs = this.#components.clock.monotonic();
    const [burst, delayMs] = this.#isUrgent
      ? [URGENT_BURST_PAGES, URGENT_DELAY_MS]
      : [BURST_PAGES, WRITE_DELAY_MS];
    // Writing at the budget's own rate adds no debt, so a door's burst does not hold up other changes.
    const allowedMs = Math.min(this.#paidUntilMs - (burst - 1) * PAGE_INTERVAL_MS, this.#lastPaidMs);
    const dueMs = Math.max(allowedMs, nowMs + delayMs);
    if (dueMs >= this.#dueMs) return;
    this.#dueMs = dueMs;
    this.#timer.set(dueMs - nowMs);
  }

  /** Never rejects: what cannot be saved waits for the next attempt. */
  #flush(): Promise<void> {
    const { clock, history, logger } = this.#components;
    return this.#queue.always(async () => {
      this.#isUrgent = false;
      if (this.#unsaved.size > 0 && history.knownTime() !== undefined) {
        // A failed write may wear the card too.
        let pages = 1;
        try {
          pages = await this.#save(await this.#open());
          if (this.#saveError !== undefined) logger.info({}, "Device changes are being saved again");
          this.#saveError = undefined;
        } catch (error) {
          if (this.#saveError === undefined) logger.warn({ error }, "Failed to save device changes");
          this.#saveError = errorMessage(error);
        }
        this.#paidUntilMs = Math.max(this.#paidUntilMs, clock.monotonic()) + pages * PAGE_INTERVAL_MS;
        this.#lastPaidMs = clock.monotonic() + pages * PAGE_INTERVAL_MS;
      }
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#schedule();
    });
  }

  /** @returns the number of pages written */
  async #save(store: ChangeStore): Promise<number> {
    await this.#markUncleanStops(store);
    const taken = [...this.#unsaved];
    this.#unsaved.clear();
    try {
      return await store.append(new Map(taken.map(([name, unsaved]) => [name, this.#dated(unsaved)])));
    } catch (error) {
      for (const [name, unsaved] of taken)
        this.#unsaved.set(name, thinned([...unsaved, ...(this.#unsaved.get(name) ?? [])], MAX_UNSAVED));
      throw error;
    }
  }

  /** A clean stop ends each list with `offline`. Where that is missing, the gap starts when changes may first have been lost. */
  async #markUncleanStops(store: ChangeStore): Promise<void> {
    const { history } = this.#components;
    if (history.knownTime() === undefined) return;
    const startedAtMs = this.#timeOf(this.#startedMs);
    let completeMs: number | undefined;
    for (const [name, unsaved] of [...this.#unsaved].filter(([each]) => !this.#checked.has(each))) {
      const last = await store.lastBefore(name, startedAtMs + MAX_SPREAD_MS);
      if (last !== undefined && last.snapshot.status !== "offline" && last.snapshot.status !== "removed") {
        completeMs ??= (await history.lastRunningMs(startedAtMs)) - PAGE_INTERVAL_MS;
        const atMs = Math.max(last.atMs + 1, completeMs);
        const snapshot = { status: "offline", values: {}, note: UNCLEAN_STOP } as const;
        unsaved.unshift({ monotonicMs: this.#startedMs, atMs, snapshot });
      }
      this.#checked.add(name);
    }
  }

  #dated(unsaved: readonly Unsaved[]): Entry[] {
    let lastMs: number | undefined;
    return unsaved.map(({ atMs, monotonicMs, snapshot }) => {
      lastMs = distinctTime(atMs ?? this.#timeOf(monotonicMs), lastMs);
      return { atMs: lastMs, snapshot };
    });
  }

  #timeOf(monotonicMs: number): number {
    const { clock, nodeClock } = this.#components;
    return Math.round(nodeClock.now() - (clock.monotonic() - monotonicMs));
  }

  async #request<Result>(use: (store: ChangeStore) => Promise<Result>): Promise<Result> {
    if (!this.#isRunning) throw new MeshError("UNAVAILABLE", "This node is starting or shutting down");
    try {
      return await this.#queue.run(async () => use(await this.#open()));
    } catch (error) {
      const code = error instanceof MeshError ? error.code : "UNAVAILABLE";
      throw new MeshError(code, `Cannot use the file of changes: ${errorMessage(error)}`, { cause: error });
    }
  }

  async #open(): Promise<ChangeStore> {
    this.#store ??= await (await import("./change-store.ts")).ChangeStore.open(this.#components.file);
    return this.#store;
  }
}

/** Entries are ordered and paged by time, so those of one millisecond are spread out. A larger step back is a clock correction. */
function distinctTime(atMs: number, lastMs: number | undefined): number {
  return lastMs !== undefined && atMs <= lastMs && lastMs - atMs < MAX_SPREAD_MS
    ? lastMs + 1
    : Math.round(atMs);
}
