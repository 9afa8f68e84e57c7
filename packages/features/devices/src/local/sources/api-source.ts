import { type Channel, type DeviceState, describeSeconds } from "@pi-controller/device-model";
import { RateLimiter, SingleTimer } from "@pi-controller/runtime";
import { MeshError, problemText } from "@pi-controller/schema";
import { REPORT_RATE, type ReportedValues, settingDefaults } from "../../contract/index.ts";
import { DEFAULT_CHANNEL } from "../../kinds/source-channels.ts";
import { UNKNOWN } from "../../states.ts";
import { type Driver, type DriverComponents, failedState, timestamp } from "../driver.ts";
import type { SavedReading } from "../saved-states.ts";
import { calibrated, deliveredChannels, readValue } from "./reading.ts";

/** Enough for whatever changes a few times a day. Further changes are saved within minutes, like a counter's. */
const PROMPT_SAVES = { burst: 20, perSecond: 1 / 1_800, maxSenders: 1 };

/** A sensor whose values clients report. Each channel keeps its last value until that is stale. */
export class ApiSource implements Driver {
  readonly #components: DriverComponents;
  readonly #channels: readonly Channel[];
  /** Infinite for values that never go stale. */
  readonly #staleAfterMs: number;
  readonly #reports = new RateLimiter({ ...REPORT_RATE, maxSenders: 1 });
  readonly #saves = new RateLimiter(PROMPT_SAVES);
  readonly #expiry: SingleTimer;
  /** By channel. */
  readonly #readings = new Map<string, SavedReading>();
  /** The channels that were not reported to this driver, but restored from the card. */
  readonly #restored = new Set<string>();
  #isCardDistrusted = false;
  /** When the driver started, by the machine's uptime. */
  #startedMs: number | undefined;

  constructor(components: DriverComponents) {
    const { settings } = components.record;
    const { staleAfterSeconds = settingDefaults.staleAfterSeconds } = settings;
    this.#components = components;
    this.#channels = deliveredChannels(settings);
    this.#staleAfterMs = (staleAfterSeconds ?? Infinity) * 1_000;
    this.#expiry = new SingleTimer(components.clock, () => this.#show());
  }

  async start(): Promise<void> {
    const { machineTime, record, saved } = this.#components;
    this.#startedMs = machineTime.uptimeMs();
    for (const reading of saved.get(record.id).readings ?? []) {
      const channel = this.#channels.find(({ name }) => name === reading.channel);
      // A Pi has no clock that runs while it is off, so a reading's age is only known within one boot.
      const isUsable = this.#staleAfterMs === Infinity || reading.bootId === machineTime.bootId;
      if (!isUsable || channel?.unit !== reading.unit || channel.type !== reading.type) continue;
      this.#readings.set(reading.channel, reading);
      this.#restored.add(reading.channel);
    }
    if (this.#isCardDistrusted) this.distrustCard();
    else this.#show();
  }

  stop(): void {
    this.#expiry.cancel();
    this.#remember();
  }

  /** Newer values may have been reported since the card was copied. */
  distrustCard(): void {
    this.#isCardDistrusted = true;
    if (this.#startedMs === undefined) return;
    for (const channel of this.#restored) this.#readings.delete(channel);
    this.#restored.clear();
    this.#remember();
    this.#show();
  }

  async acceptReport(given: ReportedValues): Promise<DeviceState> {
    const { clock, machineTime, record, saved } = this.#components;
    const values = this.#read(given);
    if (this.#reports.take("", clock.monotonic()) > 0) {
      const limit = `${REPORT_RATE.burst} reports at once, and then ${REPORT_RATE.perSecond} a second`;
      throw new MeshError("RESOURCE_EXHAUSTED", `${record.name} takes at most ${limit}`);
    }
    const time = { wallMs: this.#nextTimeMs(), bootId: machineTime.bootId, uptimeMs: machineTime.uptimeMs() };
    const hasChanged = values.some(([{ name }, value]) => this.#readings.get(name)?.value !== value);
    for (const [{ name, type, unit }, value] of values) {
      this.#readings.set(name, { channel: name, type, unit, value, ...time });
      this.#restored.delete(name);
    }
    const state = this.#show();
    // Values that go stale are reported again anyway, so they are only saved at a stop.
    if (this.#staleAfterMs !== Infinity) this.#forgetSaved();
    else if (hasChanged) {
      this.#remember();
      if (this.#saves.take("", clock.monotonic()) === 0) await saved.saveNow();
    }
    return state;
  }

  /** @throws MeshError INVALID_ARGUMENT that names every bad value */
  #read(given: ReportedValues): (readonly [Channel, number])[] {
    const channels = this.#channels;
    const fields: { field: string; message: string }[] = [];
    const values = Object.entries(given).flatMap(([name, each]) => {
      const isOnlyOne = name === DEFAULT_CHANNEL && channels.length === 1;
      const channel = isOnlyOne ? channels[0] : channels.find((other) => other.name === name);
      const value = channel && readValue(channel, each);
      if (channel !== undefined && typeof value === "number") return [[channel, value] as const];
      const unknown = `is not a channel of this sensor, which has ${channels.map((other) => other.name).join(", ")}`;
      fields.push({ field: `values.${name}`, message: String(value ?? unknown) });
      return [];
    });
    if (fields.length === 0) return values;
    throw new MeshError("INVALID_ARGUMENT", `Invalid report: ${problemText(fields)}`, { fields });
  }

  /** Observers tell two readings apart by their time, so a burst of reports gets consecutive milliseconds. */
  #nextTimeMs(): number {
    const nowMs = Math.floor(this.#components.now());
    const aheadMs = (this.#latest()?.wallMs ?? -Infinity) - nowMs;
    return aheadMs >= 0 && aheadMs < 1_000 ? nowMs + aheadMs + 1 : nowMs;
  }

  #latest(): SavedReading | undefined {
    const { bootId } = this.#components.machineTime;
    const rankOf = (each: SavedReading) => (each.bootId === bootId ? each.uptimeMs : -1);
    return [...this.#readings.values()]
      .toSorted((one, other) => rankOf(one) - rankOf(other) || one.wallMs - other.wallMs)
      .at(-1);
  }

  #remember(): void {
    const { record, saved } = this.#components;
    saved.set(record.id, { ...saved.get(record.id), readings: [...this.#readings.values()] });
  }

  /** A crash would otherwise bring back the values of the last stop, although newer ones have been reported. */
  #forgetSaved(): void {
    const { record, saved } = this.#components;
    const { readings = [], ...others } = saved.get(record.id);
    if (readings.length === 0) return;
    saved.set(record.id, others);
    void saved.saveNow();
  }

  /** Reports the current state, and sets the timer for the next value that goes stale. */
  #show(): DeviceState {
    const { machineTime, now, record, report } = this.#components;
    const nowMs = machineTime.uptimeMs();
    const leftMsOf = (sinceMs: number) => sinceMs + this.#staleAfterMs - nowMs;
    const all = [...this.#readings.values()];
    const fresh = all.filter(({ uptimeMs }) => leftMsOf(uptimeMs) > 0);
    const waitingSince = all.length === 0 ? [this.#startedMs ?? nowMs] : fresh.map((each) => each.uptimeMs);
    const nextMs = Math.min(...waitingSince.map(leftMsOf));
    const isWaiting = nextMs > 0 && Number.isFinite(nextMs);
    if (isWaiting) this.#expiry.set(nextMs);
    else this.#expiry.cancel();

    const silence = () => `has been reported for ${describeSeconds(this.#staleAfterMs / 1_000)}`;
    const stale = all.filter((each) => !fresh.includes(each)).map(({ channel }) => channel);
    let state: DeviceState;
    if (fresh.length > 0) {
      const values = fresh.map(
        ({ channel, value }) => [channel, calibrated(record.settings, channel, value)] as const,
      );
      state = {
        status: "ok",
        values: Object.fromEntries(values),
        ...timesOf(fresh, this.#latest()?.wallMs ?? now()),
        ...(stale.length > 0 && { warning: `No ${stale.join(" or ").slice(0, 400)} ${silence()}` }),
      };
    } else if (all.length === 0 && nextMs > 0)
      state = { ...UNKNOWN, problem: "No value has been reported yet" };
    else state = failedState(`No value ${silence()}`, now());
    report(state);
    return state;
  }
}

function timesOf(
  readings: readonly SavedReading[],
  latestMs: number,
): Pick<DeviceState, "at" | "channelsAt"> {
  const older = readings
    .filter(({ wallMs }) => wallMs !== latestMs)
    .map(({ channel, wallMs }) => [channel, timestamp(wallMs)] as const);
  return { at: timestamp(latestMs), ...(older.length > 0 && { channelsAt: Object.fromEntries(older) }) };
}
