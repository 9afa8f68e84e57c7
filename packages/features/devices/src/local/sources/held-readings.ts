import type { Channel } from "@pi-controller/device-model";
import { readSnapshot, type Snapshot, type Times } from "@pi-controller/device-model/snapshot";
import { RateLimiter } from "@pi-controller/runtime";
import * as z from "zod";
import type { DriverComponents } from "../driver.ts";
import type { SavedReading } from "../saved-states.ts";

/** Enough for whatever changes a few times a day. Further changes are saved within minutes, like a counter's. */
const PROMPT_SAVES = { burst: 20, perSecond: 1 / 1_800, maxSenders: 1 };
/** The uptime of a reading of unknown age, which is beyond any `staleAfterSeconds` that its sensor may be given. */
const EARLIER_BOOT_MS = -1e12;

/** A channel's last value, before calibration. */
export interface HeldReading extends Pick<SavedReading, "channel" | "type" | "unit" | "value" | "wallMs"> {
  /** When it arrived, by the monotonic clock. */
  readonly sinceMs: number;
  /** Set once its probe has failed: when it stops counting, by the monotonic clock. */
  readonly lostAtMs?: number | undefined;
}

const snapshotSchema = ({ instant }: Times): z.ZodType<{ readings: HeldReading[] }> =>
  z.object({
    readings: z.array(
      z.object({
        channel: z.string(),
        type: z.string(),
        unit: z.string(),
        value: z.number(),
        wallMs: z.number().min(0).max(1e14),
        sinceMs: instant,
        lostAtMs: instant.optional(),
      }),
    ),
  });

type Components = Pick<DriverComponents, "clock" | "machineTime" | "now" | "record" | "saved" | "snapshots">;

interface Options {
  readonly channels: readonly Channel[];
  /** Infinite for values that never go stale. */
  readonly staleAfterMs: number;
}

/**
 * The last reading of each channel of a sensor. Its snapshot carries them across restarts and reboots. The device's saved state
 * carries them across an edit or a change of release and, if they never go stale, across a power cut.
 */
export class HeldReadings {
  readonly #components: Components;
  readonly #options: Options;
  readonly #saves = new RateLimiter(PROMPT_SAVES);
  /** By channel. */
  readonly #readings = new Map<string, HeldReading>();
  /** The channels with a value or a fault since the start, which is newer than anything restored. */
  readonly #heard = new Set<string>();
  #hasChanged = false;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#options = options;
  }

  /** Includes the expired ones. */
  get all(): HeldReading[] {
    return [...this.#readings.values()];
  }

  get latest(): HeldReading | undefined {
    return this.all.toSorted((one, other) => one.sinceMs - other.sinceMs || one.wallMs - other.wallMs).at(-1);
  }

  /** When a reading stops counting, by the monotonic clock. */
  expiryOf({ lostAtMs = Infinity, sinceMs }: HeldReading): number {
    return Math.min(sinceMs + this.#options.staleAfterMs, lostAtMs);
  }

  get(channel: string): HeldReading | undefined {
    return this.#readings.get(channel);
  }

  hasHeard(channel: string): boolean {
    return this.#heard.has(channel);
  }

  /** Whether the last news of a channel is that its probe has failed. */
  hasFailed(channel: string): boolean {
    const reading = this.get(channel);
    return reading === undefined ? this.#heard.has(channel) : reading.lostAtMs !== undefined;
  }

  /** Takes the values of one report, by channel. */
  set(values: ReadonlyMap<string, number>): void {
    const times = { wallMs: this.#nextWallMs(), sinceMs: this.#components.clock.monotonic() };
    for (const { name, type, unit } of this.#options.channels) {
      const [before, value] = [this.get(name), values.get(name)];
      if (value === undefined) continue;
      this.#hasChanged ||= before?.value !== value || before.lostAtMs !== undefined;
      this.#readings.set(name, { channel: name, type, unit, value, ...times });
      this.#heard.add(name);
    }
  }

  /** Ends a channel's reading early. Repeating this does not postpone the end. @param lostAtMs monotonic */
  lose(channel: string, lostAtMs: number): void {
    const reading = this.get(channel);
    this.#heard.add(channel);
    if (reading === undefined || (reading.lostAtMs ?? Infinity) <= lostAtMs) return;
    this.#readings.set(channel, { ...reading, lostAtMs });
    this.#hasChanged = true;
  }

  snapshot(): unknown {
    return this.#readings.size === 0 ? undefined : { readings: this.all };
  }

  /** Call it once the length of the outage is known. */
  resume(snapshot: Snapshot): void {
    for (const reading of readSnapshot(snapshot, snapshotSchema)?.readings ?? []) this.#restore(reading);
  }

  /** Restores the readings in the device's saved state. Their age is only known within one boot. */
  load(): void {
    const { machineTime, record, saved, snapshots } = this.#components;
    for (const { bootId, uptimeMs, ...reading } of saved.get(record.id).readings ?? []) {
      const isThisBoot = bootId === machineTime.bootId;
      if (isThisBoot || this.#options.staleAfterMs === Infinity)
        this.#restore({
          ...reading,
          sinceMs: (isThisBoot ? uptimeMs : EARLIER_BOOT_MS) - snapshots.clockOffsetMs,
        });
    }
  }

  dropRestored(): void {
    for (const { channel } of this.all) if (!this.#heard.has(channel)) this.#readings.delete(channel);
    this.save();
  }

  /** Copies the readings of working probes to the device's saved state, which is written within minutes. */
  save(): void {
    const { machineTime, record, saved, snapshots } = this.#components;
    const readings = this.all
      .filter(({ lostAtMs }) => lostAtMs === undefined)
      .map(({ sinceMs, ...reading }) => ({
        ...reading,
        bootId: machineTime.bootId,
        uptimeMs: sinceMs + snapshots.clockOffsetMs,
      }));
    saved.set(record.id, { ...saved.get(record.id), readings });
  }

  /** Keeps a crash from bringing back a value that was replaced. Never rejects. */
  async commit(): Promise<void> {
    const { clock, record, saved, snapshots } = this.#components;
    snapshots.changed(record.id);
    snapshots.retake(record.id);
    // Values that go stale are reported again anyway, so they are not worth a write each.
    if (this.#options.staleAfterMs < Infinity) return this.#forgetSaved();
    if (!this.#hasChanged) return;
    this.#hasChanged = false;
    this.save();
    if (this.#saves.take("", clock.monotonic()) === 0) await saved.saveNow();
  }

  #forgetSaved(): void {
    const { record, saved } = this.#components;
    const { readings = [], ...others } = saved.get(record.id);
    if (readings.length === 0 || this.#heard.size === 0) return;
    saved.set(record.id, others);
    void saved.saveNow();
  }

  #restore(reading: HeldReading): void {
    const channel = this.#options.channels.find(({ name }) => name === reading.channel);
    if (channel?.unit !== reading.unit || channel.type !== reading.type) return;
    // The saved states and the snapshot can both have one, and the newer counts.
    const isOutdated = (this.get(channel.name)?.wallMs ?? 0) > reading.wallMs;
    if (!this.#heard.has(channel.name) && !isOutdated) this.#readings.set(channel.name, reading);
  }

  /** Observers tell two readings apart by their time, so a burst of reports gets consecutive milliseconds. */
  #nextWallMs(): number {
    const nowMs = Math.floor(this.#components.now());
    const aheadMs = (this.latest?.wallMs ?? -Infinity) - nowMs;
    return aheadMs >= 0 && aheadMs < 1_000 ? nowMs + aheadMs + 1 : nowMs;
  }
}
