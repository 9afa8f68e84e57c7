import {
  type Outage,
  type Snapshot,
  type StoredSnapshot,
  storedSnapshotSchema,
} from "@pi-controller/device-model/snapshot";
import { type StateValue, stateValue } from "@pi-controller/feature/state";
import type { SupervisedOutputs } from "@pi-controller/hardware";
import { Emitter, type Subscriptions } from "@pi-controller/runtime";
import * as z from "zod";
import { fromGuardMemo, isUndated } from "../migrations/guard-memo.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";

export interface StoreComponents
  extends Pick<DevicesContext, "clock" | "logger" | "now" | "state" | "trust">,
    Pick<DevicesPorts, "lastRanAtMs" | "machineTime" | "pins"> {}

interface Components extends StoreComponents {
  readonly clockOffsetMs: number;
  readonly isCardOld: () => boolean;
  readonly lastStopMs: () => Promise<number>;
}

const fileSchema = z.object({
  cause: z.enum(["restart", "reboot"]),
  /** The latest time that the writer had seen, in ms since 1970. */
  writtenAtMs: z.number(),
  snapshots: z.record(z.string(), storedSnapshotSchema),
});
type SnapshotFile = z.infer<typeof fileSchema>;
export const snapshotsFormat = stateValue(fileSchema);

/** How long the guard waits for the next peer. */
const RESTART_MS = 90_000;
/** How long a peer may go on stopping after it has written the file. */
const STOPPING_MS = 90_000;
/** The assumed age of a note that is overdue, and has no time. */
const LONG_AGO_MS = 24 * 3_600_000;

/** The snapshots that the previous peer has left with the guard and on the card, and what is known about the outage since. */
export class Inheritance {
  /** The latest emergency stop in ms since 1970, or 0. Undefined until the pins are ready. */
  lastStopMs: number | undefined;
  readonly #components: Components;
  readonly #file: StateValue<SnapshotFile>;
  readonly #news: Emitter<void>;
  readonly #startMs: number;
  readonly #notes = new Map<string, StoredSnapshot>();
  /** The snapshots whose writer ran until just before this peer, however long ago it took them. */
  readonly #recent = new Set<StoredSnapshot>();
  #card: SnapshotFile | undefined;

  constructor(components: Components) {
    const { clock, logger, state } = components;
    this.#components = components;
    this.#file = state.open("snapshots", snapshotsFormat);
    this.#news = new Emitter((error) => logger.error({ error }, "Failed to resume from a snapshot"));
    this.#startMs = clock.monotonic();
  }

  /** Whether the previous peer ended no longer ago than a restart may take, and did not make its outputs safe. */
  get isRecent(): boolean {
    return this.#recent.size > 0;
  }

  /** Never rejects. */
  async load(outputs: SupervisedOutputs | undefined): Promise<void> {
    for (const [key, { data, isRecent }] of outputs?.notes.inherited ?? []) {
      const note = fromGuardMemo(data, this.#ago(isRecent ? 0 : LONG_AGO_MS));
      if (note === undefined) continue;
      this.#notes.set(key, note);
      if (isRecent) this.#recent.add(note);
    }
    const card = await this.#takeFromCard();
    if (card !== undefined && !this.#isOutdated(card, outputs)) this.#card = card;
    if (this.#card?.cause !== "restart") return;
    for (const stored of Object.values(this.#card.snapshots))
      if (this.#isThisBoot(stored) && stored.at.uptimeMs > this.#ago(RESTART_MS).uptimeMs)
        this.#recent.add(stored);
  }

  /** Keeps track of emergency stops and the clock. */
  follow(subscriptions: Subscriptions): void {
    const { pins, trust } = this.#components;
    // The rules learn of the time in the same turn, so they have caught up on a missed "off" before anything resumes.
    const refresh = (): void => void this.refresh();
    subscriptions.add(pins.observe(refresh), trust.clock.observe(refresh));
    refresh();
  }

  /** Resolves once `lastStopMs` is up to date. Never rejects. */
  async refresh(): Promise<void> {
    try {
      this.lastStopMs = await this.#components.lastStopMs();
    } catch {
      // Without pins there is no output to stop.
      this.lastStopMs ??= 0;
    }
    this.announce();
  }

  /** Tells the observers of all snapshots that more is known about the outage. */
  announce(): void {
    this.#news.emit();
  }

  /** See `Snapshots.inherited`. */
  latest(key: string): Snapshot | undefined {
    const latest = this.#left(key);
    return latest && this.open(latest);
  }

  /** Like `latest`, but only if `isRecent` applies to it. */
  recent(key: string): Snapshot | undefined {
    const left = this.#left(key);
    return left !== undefined && this.#recent.has(left) ? this.open(left) : undefined;
  }

  /** The snapshots of the pins that the guard has kept as they were, by key. */
  ofPins(outputs: SupervisedOutputs): Map<string, Snapshot> {
    const memos = [...outputs.memos().values()].flatMap((memo) => fromGuardMemo(memo, this.#ago(0)) ?? []);
    return new Map(memos.map((memo) => [memo.key, this.open(memo)]));
  }

  open(stored: StoredSnapshot): Snapshot {
    return {
      data: stored.data,
      shiftMs: () => this.#shiftOf(stored),
      outage: () => this.#outageSince(stored),
      observe: (listener) => this.#news.on(listener),
    };
  }

  /** Saves the snapshots for the next peer in one write, if there are any. Never rejects. */
  async bequeath(
    cause: SnapshotFile["cause"],
    taken: ReadonlyMap<string, StoredSnapshot | undefined>,
  ): Promise<void> {
    const entries = [...taken].flatMap(([key, stored]) => (stored ? [[key, stored] as const] : []));
    if (entries.length === 0) return;
    const { lastRanAtMs = 0, now } = this.#components;
    const writtenAtMs = Math.max(now(), lastRanAtMs);
    try {
      await this.#file.load();
      await this.#file.set({ cause, writtenAtMs, snapshots: Object.fromEntries(entries) });
    } catch (error) {
      this.#components.logger.warn({ error }, "Failed to save the snapshots before stopping");
    }
  }

  /** The file counts only once it is removed. Otherwise a power cut could bring back what someone has ended since. */
  async #takeFromCard(): Promise<SnapshotFile | undefined> {
    if (!this.#file.exists()) return undefined;
    try {
      const content = await this.#file.read();
      await this.#file.set(undefined);
      return content;
    } catch (error) {
      this.#components.logger.warn({ error }, "Resuming nothing from the snapshots on the card");
      return undefined;
    }
  }

  /** Whether another peer has run since, and has left the file, as one does whose card is read-only. */
  #isOutdated({ writtenAtMs }: SnapshotFile, outputs: SupervisedOutputs | undefined): boolean {
    const { lastRanAtMs = 0 } = this.#components;
    if (lastRanAtMs > writtenAtMs + STOPPING_MS) return true;
    if (outputs === undefined) return false;
    const notes = Array.from(outputs.notes.inherited.values(), ({ data }) => data);
    return [...outputs.memos().values(), ...notes].some(isUndated);
  }

  /** The guard's note comes first, because a peer that could not remove the file may have run since that was written. */
  #left(key: string): StoredSnapshot | undefined {
    return this.#notes.get(key) ?? this.#card?.snapshots[key];
  }

  #outageSince(stored: StoredSnapshot): Outage {
    const ageMs = this.#ageOf(stored);
    const runningMs = this.#components.clock.monotonic() - this.#startMs;
    const knownStopMs = stored.lastStopMs ?? stored.at.wallMs;
    return {
      cause: this.#causeOf(stored),
      lengthMs: ageMs && this.#recent.has(stored) ? Math.min(ageMs, RESTART_MS + runningMs) : ageMs,
      wasStopped: this.lastStopMs === undefined ? undefined : this.lastStopMs > knownStopMs,
    };
  }

  #causeOf(stored: StoredSnapshot): Outage["cause"] {
    if (this.#components.isCardOld()) return "old-card";
    if (this.#isThisBoot(stored)) return this.#card?.cause ?? "crash";
    return this.#card === undefined ? "power-cut" : "reboot";
  }

  /** See `Outage.lengthMs`. */
  #ageOf(stored: StoredSnapshot): number | undefined {
    const { machineTime, now, trust } = this.#components;
    if (this.#isThisBoot(stored)) return machineTime.uptimeMs() - stored.at.uptimeMs;
    if (!trust.clock.isKnown()) return undefined;
    const ageMs = now() - stored.at.wallMs;
    return ageMs < 0 || stored.isTimeUnknown === true ? Infinity : ageMs;
  }

  #shiftOf(stored: StoredSnapshot): number {
    const { clock, clockOffsetMs } = this.#components;
    if (this.#isThisBoot(stored)) return stored.clockOffsetMs - clockOffsetMs;
    const ageMs = this.#ageOf(stored) ?? Infinity;
    const takenMs = ageMs === Infinity ? this.#startMs : clock.monotonic() - ageMs;
    return takenMs - (stored.at.uptimeMs - stored.clockOffsetMs);
  }

  #isThisBoot({ at }: StoredSnapshot): boolean {
    return at.bootId === this.#components.machineTime.bootId;
  }

  #ago(ageMs: number): StoredSnapshot["at"] {
    const { machineTime, now } = this.#components;
    return { wallMs: now() - ageMs, bootId: machineTime.bootId, uptimeMs: machineTime.uptimeMs() - ageMs };
  }
}
