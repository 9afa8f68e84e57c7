import type { Channel, DeviceState } from "@pi-controller/device-model";
import { followTotal, settleRises, type TotalStep, totalChannelOf } from "@pi-controller/device-model/totals";
import { SingleTimer, timeZoneOrUtc, utcOffsetMs } from "@pi-controller/runtime";
import { DAY_MS, standardUnit } from "@pi-controller/schema";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import { timestamp } from "./driver.ts";
import type { SavedMeter, SavedStates } from "./saved-states.ts";

export interface MeteringComponents extends Pick<DevicesContext, "clock" | "now" | "timeZone" | "trust"> {
  readonly saved: Pick<SavedStates, "get" | "set" | "setInPassing">;
}

type Figures = Pick<DeviceState, "consumed" | "excess" | "takenBack" | "today" | "warning">;

interface MeterStorage {
  readonly stored: SavedMeter | undefined;
  readonly save: (how: "set" | "setInPassing", meter: SavedMeter) => void;
}

interface LocalTime {
  /** In days since 1970. */
  readonly day: number;
  readonly sinceMidnightMs: number;
}

const TOO_STEEP =
  "The last rise was not counted, because it was too steep. If it was real, set a higher maxPerHour";
/** A change of the clock or the time zone is noticed within this time. */
const CHECK_DAY_MS = 60_000;

/** Adds `today` and `channelsToday` to the states of a device with totals, and `consumed` to those of a sensor with `meter`. */
export class Metering {
  readonly #components: MeteringComponents;
  readonly #onNewDay: () => void;
  /** By channel. */
  readonly #meters = new Map<string, ChannelMeter>();

  /** @param onNewDay should pass the current state through `complete` again, since a quiet meter reports nothing at midnight */
  constructor(components: MeteringComponents, onNewDay: () => void) {
    this.#components = components;
    this.#onNewDay = onNewDay;
  }

  stop(): void {
    for (const meter of this.#meters.values()) meter.stop();
  }

  /** Passing the same state twice counts nothing twice. */
  complete(record: DeviceRecord, state: DeviceState): DeviceState {
    const [first, ...others] = record.channels.filter(({ type }) => type === "total");
    if (first === undefined) return state;
    const {
      channelsToday: _others,
      excess: _excess,
      takenBack: _takenBack,
      today: _today,
      ...reported
    } = state;
    const { warning, ...figures } = this.#meterOf(first).count(record, first, state);
    const othersToday = others.flatMap((channel) => {
      const { today } = this.#meterOf(channel).count(record, channel, state);
      return today === undefined ? [] : [[channel.name, today] as const];
    });
    return {
      ...(warning !== undefined && { warning }),
      ...reported,
      ...figures,
      ...(othersToday.length > 0 && { channelsToday: Object.fromEntries(othersToday) }),
    };
  }

  /** See `ChannelMeter.correct`. It applies to the first total. */
  correct(record: DeviceRecord, day: number, total: number): void {
    const channel = totalChannelOf(record);
    if (channel !== undefined) this.#meterOf(channel).correct(record, day, total);
  }

  #meterOf({ name }: Channel): ChannelMeter {
    const meter = this.#meters.get(name) ?? new ChannelMeter(this.#components, this.#onNewDay);
    this.#meters.set(name, meter);
    return meter;
  }
}

/**
 * Counts the rises of one total.
 *
 * Only a new day or a jump is worth a write. After a power cut, the next reading makes up for the rises that were not saved.
 */
class ChannelMeter {
  readonly #components: MeteringComponents;
  readonly #dayTimer: SingleTimer;
  /** When it last had a value, by the monotonic clock. */
  #readAtMs: number | undefined;
  /**
   * Set from a jump in a sensor's first reading until its total rises again. That reading cannot make up for unsaved rises, so
   * `consumed` restarts at zero. Home Assistant would take a fall to any other value as new consumption.
   */
  #isRestarting = false;
  /** What was counted while the date was not known, and since when by the monotonic clock. */
  #undated: { readonly amount: number; readonly sinceMs: number } | undefined;
  #day: number | undefined;

  constructor(components: MeteringComponents, onNewDay: () => void) {
    this.#components = components;
    this.#dayTimer = new SingleTimer(components.clock, () => {
      if (this.#watchDay()?.day !== this.#day) onNewDay();
    });
  }

  stop(): void {
    this.#dayTimer.cancel();
  }

  /** @returns no figures if the state has no value for the channel */
  count(record: DeviceRecord, channel: Channel, state: DeviceState): Figures {
    const { kind, maxPerHour } = record.settings;
    const isCounter = kind === "counter";
    const isMeter = record.settings.meter !== undefined && channel === totalChannelOf(record);
    const { save, stored } = this.#storageOf(record, channel);
    if (state.isReset === true && !isCounter && stored !== undefined)
      save("set", { ...stored, track: undefined });
    const value = isCounter ? state.consumed : state.values[channel.name];
    if (value === undefined) return {};

    const unit = standardUnit(channel.unit);
    const before: SavedMeter = stored?.unit === unit ? stored : { unit, consumed: 0, today: 0 };
    const reading = { value, atMs: this.#components.now() };
    // A counter needs no plausibility check: its `consumed` only rises, or restarts at zero.
    const step: TotalStep = isCounter
      ? { increase: Math.max(0, value - (before.track?.last.value ?? value)), track: { last: reading } }
      : followTotal(before.track, reading, isMeter ? { unit, maxPerHour } : { unit, restartsOften: true });
    const { takenBack, track } = step;
    const meter = { unit, track, ...this.#summed(before, step), ...this.#daily(before, step) };
    this.#readAtMs = this.#components.clock.monotonic();
    const isNews =
      before.track === undefined ||
      meter.day !== before.day ||
      (track.jumps?.length ?? 0) !== (before.track.jumps?.length ?? 0);
    save(isNews || takenBack !== undefined ? "set" : "setInPassing", meter);
    return {
      ...(isMeter && !isCounter && consumptionOf(meter, step)),
      ...(this.#day !== undefined && { today: rounded(meter.today) }),
    };
  }

  /** Takes a person's figure for a day, so that none of its rises is taken back as well. @param day in days since 1970 */
  correct({ id }: DeviceRecord, day: number, total: number): void {
    const { now, saved } = this.#components;
    const stored = saved.get(id);
    if (stored.meter === undefined) return;
    const track =
      stored.meter.track && settleRises(stored.meter.track, (atMs) => this.#localTime(atMs).day === day);
    const isToday = day === this.#localTime(now()).day;
    saved.set(id, {
      ...stored,
      meter: { ...stored.meter, track, ...(isToday && { day, today: total }) },
    });
  }

  #storageOf(record: DeviceRecord, channel: Channel): MeterStorage {
    const { saved } = this.#components;
    const state = saved.get(record.id);
    if (channel === totalChannelOf(record))
      return { stored: state.meter, save: (how, meter) => saved[how](record.id, { ...state, meter }) };
    return {
      stored: state.otherMeters?.[channel.name],
      save: (how, meter) =>
        saved[how](record.id, { ...state, otherMeters: { ...state.otherMeters, [channel.name]: meter } }),
    };
  }

  #summed(
    before: SavedMeter,
    { increase, jump, takenBack, track }: TotalStep,
  ): { readonly consumed: number; readonly excess: number } {
    this.#isRestarting ||= this.#readAtMs === undefined && jump !== undefined;
    if (this.#isRestarting) {
      this.#isRestarting = jump !== undefined || track === before.track;
      return { consumed: 0, excess: 0 };
    }
    const balance = increase - (before.excess ?? 0) - (takenBack?.amount ?? 0);
    return { consumed: before.consumed + Math.max(0, balance), excess: Math.max(0, -balance) };
  }

  #daily(before: SavedMeter, { increase, takenBack }: TotalStep): Pick<SavedMeter, "day" | "left" | "today"> {
    const { day, today } = this.#dated(before, increase);
    const left = before.left && { day: before.left.day, today: before.left.today + increase };
    if (day === before.day || before.day === undefined) {
      const wasToday = takenBack !== undefined && this.#localTime(takenBack.countedAtMs).day === day;
      return { day, left, today: wasToday ? Math.max(0, today - takenBack.amount) : today };
    }
    if (left !== undefined && left.day === day) return left;
    // A wrong clock may pass midnight before it is put right.
    const isStillAway = left !== undefined && day === before.day + 1 && Math.abs(left.day - before.day) > 1;
    return { day, today, left: isStillAway ? left : { day: before.day, today: before.today + increase } };
  }

  #dated({ day, today }: SavedMeter, increase: number): Pick<SavedMeter, "day" | "today"> {
    const nowMs = this.#components.clock.monotonic();
    const local = this.#watchDay();
    this.#day = local?.day;
    // Nobody knows on which day the meter rose while its node was off.
    const witnessed = this.#readAtMs === undefined ? 0 : increase;
    const { amount, sinceMs } = this.#undated ?? { amount: 0, sinceMs: nowMs };
    this.#undated = local === undefined ? { amount: amount + witnessed, sinceMs } : undefined;
    if (local === undefined || local.day === day) return { day, today: today + increase };
    const shareOfToday = (fromMs = nowMs) => Math.min(1, local.sinceMidnightMs / Math.max(1, nowMs - fromMs));
    return {
      day: local.day,
      today: amount * shareOfToday(sinceMs) + witnessed * shareOfToday(this.#readAtMs),
    };
  }

  /** Sets the timer for the next look at the date. @returns the local date in days since 1970; undefined without a clock */
  #watchDay(): LocalTime | undefined {
    const { now, trust } = this.#components;
    const local = this.#localTime(now());
    this.#dayTimer.set(Math.min(CHECK_DAY_MS, DAY_MS - local.sinceMidnightMs));
    return trust.clock.isKnown() ? local : undefined;
  }

  #localTime(timeMs: number): LocalTime {
    return localTimeOf(timeMs, this.#components.timeZone());
  }
}

export function localTimeOf(timeMs: number, timeZone: string | undefined): LocalTime {
  const localMs = timeMs + utcOffsetMs(timeMs, timeZoneOrUtc(timeZone));
  const day = Math.floor(localMs / DAY_MS);
  return { day, sinceMidnightMs: localMs - day * DAY_MS };
}

function consumptionOf({ consumed, excess = 0 }: SavedMeter, { jump, takenBack }: TotalStep): Figures {
  return {
    ...(jump === "up" && { warning: TOO_STEEP }),
    consumed: rounded(consumed),
    ...(excess > 0 && { excess: rounded(excess) }),
    ...(takenBack && {
      takenBack: { amount: rounded(takenBack.amount), countedAt: timestamp(takenBack.countedAtMs) },
    }),
  };
}

/** The difference of two large readings has floating-point error. */
function rounded(amount: number): number {
  return Number(amount.toFixed(6));
}
