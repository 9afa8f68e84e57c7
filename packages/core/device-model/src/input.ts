import { type Clock, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { Actor, Channel, DeviceInfo, DeviceState } from "./device.ts";
import type { DeviceDirectory, WatchOptions } from "./directory.ts";
import { withFormulaInputs } from "./formula-names.ts";
import { channelOf, describeQuantity, describeSeconds } from "./quantities.ts";
import { stateWordsOf } from "./words.ts";

/** Time for a sensor's first reading, or for another node to connect, before an unknown input counts as failed. */
export const FIRST_VALUE_WITHIN_MS = 30_000;

/** How long a rule or a thermostat may lack an input before an alert is sent. Another node can reboot in that time. */
export const LOST_INPUT_GRACE_MS = 3 * 60_000;

/** Just over the five minutes after which a rule with an alarm reports by itself that it cannot be checked. */
export const UNCHECKED_GRACE_MS = 5 * 60_000 + 15_000;

/**
 * How long a contact, button, counter or output may be unreachable. Unlike a sensor's reading, its state has no age to
 * check.
 */
const UNKNOWN_FOR_MS = 10_000;

/** How long a working cover may lack its position. A door's returns at once after an edit; a shutter's only when it is moved. */
const NO_POSITION_FOR_MS = 2_000;

/** The longest that a reported value is used while its node is out of reach: as long as a chip's, at the default interval. */
const REPORTED_UNKNOWN_FOR_MS = 100_000;

/** How long a thermostat uses a value that its sensor keeps forever. Otherwise a client that dies would leave a heater on. */
const NEVER_STALE_REGULATES_FOR_SECONDS = 900;

export interface InputOptions extends WatchOptions {
  readonly device: string;
  readonly channel?: string | undefined;
  /** A figure in a meter's state that is read instead of the channel's value. */
  readonly figure?: "today" | "consumed" | undefined;
  readonly use: "thermostat" | "trigger";
  readonly staleAfterSeconds: number | undefined;
}

export interface InputListener {
  onValue(value: number, changedBy: Actor | undefined): void;
  /** The device was edited, so its next value does not count as a change. */
  onReset?(): void;
  /** Called once when the input goes stale, or is gone. The next value ends that. */
  onLost(): void;
}

export interface InputComponents {
  readonly clock: Clock;
  readonly devices: Pick<DeviceDirectory, "get" | "nameOf" | "observe" | "stateOf" | "watch">;
  readonly now: () => number;
  /** How much longer to wait for a device whose node has announced a restart. By default, not at all. */
  readonly restartGraceMs?: (device: string) => number;
}

/** Follows one channel of a device on any node, and decides when it can no longer be trusted. Its last value bridges a short gap. */
export class Input {
  /** Undefined before the first value, and while there is a problem. */
  value: number | undefined;
  problem: string | undefined;
  /** A thermostat's mode when `value` arrived. */
  mode: string | undefined;
  readonly #components: InputComponents;
  readonly #options: InputOptions;
  readonly #listener: InputListener;
  readonly #subscriptions = new Subscriptions();
  readonly #deadline: SingleTimer;
  #info: DeviceInfo | undefined;
  #channel: Channel | undefined;
  #isNeverStale = false;
  #hasHadValue = false;
  #isStopped = false;
  #readAt: string | undefined;
  /** When the value was read, by the monotonic clock. Undefined if it does not age. */
  #agesFromMs: number | undefined;
  /** Why the latest state had no value. */
  #gap: string | undefined;

  constructor(components: InputComponents, options: InputOptions, listener: InputListener) {
    this.#components = components;
    this.#options = options;
    this.#listener = listener;
    this.#deadline = new SingleTimer(components.clock, () => this.#onDeadline());
  }

  get info(): DeviceInfo | undefined {
    return this.#info;
  }

  /** When a sensor's present value was read. */
  get readAt(): string | undefined {
    return this.value !== undefined && this.#hasAge ? this.#readAt : undefined;
  }

  /** Whether a node is online is known at all times, and is no reading that could get old. */
  get #hasAge(): boolean {
    return this.#info?.kind === "sensor" && !(this.#info.isNode === true && this.#channel?.name === "online");
  }

  /** A reported value, or that of a stream that may be silent, is withdrawn from the state once it is no longer valid. */
  get #isHeld(): boolean {
    return this.#info?.source === "api" || (this.#info?.source === "command" && this.#isNeverStale);
  }

  /** Such as "21.5 °C" or "open". */
  get text(): string | undefined {
    if (this.value === undefined) return undefined;
    if (this.#channel?.type === "binary") return stateWordsOf(this.#channel)[this.value === 0 ? 0 : 1];
    return describeQuantity(Number(this.value.toFixed(this.#channel?.decimals ?? 2)), this.#channel);
  }

  /** @param problem why it was lost before a restart; it then stays lost until its first value */
  start(problem?: string): void {
    const { devices } = this.#components;
    this.problem = problem;
    this.#lookUp();
    this.#deadline.set(FIRST_VALUE_WITHIN_MS);
    this.#subscriptions.add(
      this.#deadline,
      devices.observe(() => this.#onDevicesChanged()),
      devices.watch([this.#options.device], (_name, state) => this.#onState(state), this.#options),
    );
    // A trigger waits for its device, so that it does not end a command by mistake. A thermostat has just ended them all.
    if (this.#info === undefined && this.#options.use === "thermostat") this.#lose(this.#silence());
  }

  stop(): void {
    this.#isStopped = true;
    this.#subscriptions.end();
  }

  /** A restart extends neither the age of a sensor's reading, nor a limit that the user has set. */
  #onDeadline(): void {
    const { devices, restartGraceMs } = this.#components;
    const { device, staleAfterSeconds } = this.#options;
    const hasLimit = this.#info?.kind === "sensor" || staleAfterSeconds !== undefined;
    const mayWait = !hasLimit && devices.stateOf(device).status === "unknown";
    const graceMs = mayWait ? (restartGraceMs?.(device) ?? 0) : 0;
    if (graceMs > 0) this.#deadline.set(Math.min(graceMs, UNKNOWN_FOR_MS));
    else this.#lose(this.#gap ?? this.#silence());
  }

  #lookUp(): void {
    const { channel, device, use } = this.#options;
    this.#info = this.#components.devices.get(device);
    this.#channel = channelOf(this.#info, channel, use);
    const deviceOf = (name: string) => this.#components.devices.get(name);
    this.#isNeverStale = withFormulaInputs([device], deviceOf).some(
      (name) => deviceOf(name)?.neverStale === true,
    );
  }

  /** Another node's device may be described only after its first state has arrived. */
  #onDevicesChanged(): void {
    const [channel, limit] = [this.#channel?.name, this.#ownLimitSeconds()];
    const [wasHeld, staleAfterSeconds] = [this.#isHeld, this.#staleAfterSeconds()];
    this.#lookUp();
    if (this.#staleAfterSeconds() !== staleAfterSeconds) this.#moveDeadline(staleAfterSeconds);
    const hasNewLimit = this.#ownLimitSeconds() !== limit || this.#isHeld !== wasHeld;
    if (hasNewLimit) this.#readAt = undefined;
    if (hasNewLimit || this.#channel?.name !== channel)
      this.#onState(this.#components.devices.stateOf(this.#options.device));
  }

  /** Applies a sensor's new interval to its last reading. A shorter one leaves time for the next reading. */
  #moveDeadline(secondsBefore: number): void {
    if (this.#isStopped || this.value === undefined || this.#agesFromMs === undefined) return;
    const ageMs = this.#components.clock.monotonic() - this.#agesFromMs;
    const graceMs = Math.min(secondsBefore * 1_000 - ageMs, FIRST_VALUE_WITHIN_MS);
    this.#deadline.set(Math.max(this.#staleAfterSeconds() * 1_000 - ageMs, graceMs, 0));
  }

  #onState(state: DeviceState): void {
    const { at, changedBy, channelsAt, cover, isReset, status, thermostat } = state;
    // The device change that stopped the rule is still delivered to the observers that it had until then.
    if (this.#isStopped) return;
    const { staleAfterSeconds = Infinity } = this.#options;
    if (isReset === true) this.#listener.onReset?.();
    const value = this.#channel && this.#valueIn(state, this.#channel.name);
    if (value !== undefined) {
      this.#gap = undefined;
      this.mode = thermostat?.mode;
      const ownAt = channelsAt?.[this.#channel?.name ?? ""] ?? at;
      this.#accept(value, this.#info?.formula === undefined ? ownAt : state.inputsAt, changedBy);
      return;
    }
    const gapBefore = this.#gap;
    this.#gap = this.#whyMissing(state);
    const hasLostPosition = cover !== undefined && this.#channel !== undefined && this.#gap !== gapBefore;
    const isSensor = this.#info?.kind === "sensor";
    const isGone = this.#hasHadValue && this.#channel === undefined;
    const isReported = this.#info?.formula !== undefined || this.#isHeld;
    const hasFailed = isReported ? status !== "unknown" : status === "failed" && !isSensor;
    const freshForMs = (this.#info?.freshForSeconds ?? Infinity) * 1_000;
    // A node that is up gets the usual time for its first metrics.
    const isNodeSilent = this.#info?.isNode === true && (this.#hasHadValue || state.values["online"] === 0);
    if (isGone || this.problem !== undefined || hasFailed || isNodeSilent) this.#lose(this.#gap);
    else if (hasLostPosition) this.#deadline.set(Math.min(NO_POSITION_FOR_MS, staleAfterSeconds * 1_000));
    else if (isReported) this.#deadline.ensure(Math.min(REPORTED_UNKNOWN_FOR_MS, freshForMs));
    else if (!isSensor) this.#deadline.ensure(Math.min(UNKNOWN_FOR_MS, staleAfterSeconds * 1_000));
    // A value from before an edit may have had no deadline.
    else this.#deadline.ensure(this.#staleAfterSeconds() * 1_000);
  }

  #valueIn(state: DeviceState, channel: string): number | undefined {
    const { figure } = this.#options;
    if (figure === undefined) return (state.lastValues ?? state.values)[channel];
    const isFirstTotal = this.#info?.channels.find(({ type }) => type === "total")?.name === channel;
    return isFirstTotal ? state[figure] : state.channelsToday?.[channel];
  }

  #whyMissing({ cover, problem, status, values, warning }: DeviceState): string {
    const device = this.#components.devices.nameOf(this.#options.device);
    const detail = (text: string | undefined) => (text === undefined ? "" : `: ${text}`);
    if (status === "failed") return `${device} has failed${detail(problem)}`;
    if (status !== "ok" || this.#channel === undefined)
      return `The state of ${device} is unknown${detail(problem)}`;
    if (this.#options.figure === "today" && this.#channel.name in values)
      return `${device} has no total for today, because its node's clock is not set or the node needs an upgrade`;
    return cover === undefined
      ? `${device} reports no ${this.#channel.name}${detail(warning)}`
      : `The position of ${device} is unknown; open or close it once`;
  }

  #accept(value: number, at: string | undefined, changedBy: Actor | undefined): void {
    const freshMs = this.#freshForMs(at);
    if (freshMs === undefined) {
      // A formula changes with any of its inputs, and today's total at midnight, without becoming any fresher.
      const isDerived = (this.#info?.formula ?? this.#options.figure) !== undefined;
      // Both edges of a short pulse can have the same time.
      if (this.value === undefined || (!isDerived && value === this.value)) return;
      this.value = value;
      this.#listener.onValue(value, changedBy);
      return;
    }
    this.#hasHadValue = true;
    this.#readAt = at;
    if (freshMs <= 0) {
      this.#lose(this.#silence());
      return;
    }
    const ageMs = this.#staleAfterSeconds() * 1_000 - freshMs;
    this.#agesFromMs = Number.isFinite(freshMs) ? this.#components.clock.monotonic() - ageMs : undefined;
    if (Number.isFinite(freshMs)) this.#deadline.set(freshMs);
    else this.#deadline.cancel();
    this.value = value;
    this.problem = undefined;
    this.#listener.onValue(value, changedBy);
  }

  /**
   * A new reading ages by the monotonic clock from its arrival, so that a wrong or jumping clock does not matter. Only the first
   * one can be old on arrival.
   *
   * @returns undefined for a reading that was delivered before
   */
  #freshForMs(at: string | undefined): number | undefined {
    if (this.#info === undefined || !this.#hasAge) return Number.POSITIVE_INFINITY;
    if (this.#info.formula !== undefined && (at === undefined || this.#ownLimitSeconds() === undefined))
      return Number.POSITIVE_INFINITY;
    // A node's metrics are also withdrawn from the state when they are stale.
    const isWithdrawn = this.#isHeld || this.#info.isNode === true;
    if (isWithdrawn && this.#ownLimitSeconds() === undefined) return Number.POSITIVE_INFINITY;
    if (at !== undefined && at === this.#readAt) return undefined;
    const ageMs = this.#hasHadValue || at === undefined ? 0 : this.#components.now() - Date.parse(at);
    return this.#staleAfterSeconds() * 1_000 - Math.max(ageMs, 0);
  }

  #staleAfterSeconds(): number {
    return this.#ownLimitSeconds() ?? 3 * (this.#info?.intervalSeconds ?? 60) + 10;
  }

  #ownLimitSeconds(): number | undefined {
    const { staleAfterSeconds, use } = this.#options;
    const needsLimit = use === "thermostat" && this.#isNeverStale;
    return staleAfterSeconds ?? (needsLimit ? NEVER_STALE_REGULATES_FOR_SECONDS : undefined);
  }

  #silence(): string {
    const device = this.#components.devices.nameOf(this.#options.device);
    const hasOwnAge = this.#info?.source === "api" && this.#info.channels.length > 1;
    const what = (hasOwnAge ? this.#channel?.name : undefined) ?? "reading";
    return this.#hasHadValue
      ? `${device} has sent no ${what} for ${describeSeconds(this.#staleAfterSeconds())}`
      : `The state of ${device} is unknown`;
  }

  #lose(problem: string): void {
    const isNews = this.problem === undefined;
    this.#deadline.cancel();
    this.value = undefined;
    this.problem = problem;
    if (isNews) this.#listener.onLost();
  }
}
