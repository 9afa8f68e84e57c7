import { isDeepStrictEqual } from "node:util";
import { SingleTimer } from "@pi-controller/runtime";
import type { DeviceSettings } from "../../contract/index.ts";
import { failsSafe, mustStartOff, type OutputUse } from "../../kinds/unattended.ts";
import { usesTimer } from "../../mqtt/address.ts";
import type { RemoteChange } from "../reservations.ts";
import type { ConnectionComponents } from "./connection.ts";
import { DeviceTimer, MARGIN_MS, type TimerTerms } from "./device-timer.ts";
import { type Doubt, responseTo } from "./output-policy.ts";
import { REPEATS_WITHIN_MS, ReportedState } from "./reported-state.ts";
import { CONFIRM_WITHIN_MS, WantedState } from "./wanted-state.ts";

/** Finds a change whose report was lost. */
const POLL_EVERY_MS = 60_000;
/** A device that answers other questions this often without naming a limit is taken to have none. */
const MAX_QUESTIONS_FOR_LIMIT = 8;
/** A lamp reports the levels that it passes on its way. */
const TRANSITION_MS = 3_000;

export const SWITCHED_BY_ITSELF: RemoteChange = { type: "interrupted", fault: "It has switched by itself" };

type Terms = Omit<TimerTerms, "ownLimitMs">;

export interface ReconcilerOwner {
  settings(): DeviceSettings;
  terms(): Terms;
  use(): OutputUse;
  onChange(change: RemoteChange): void;
}

/** Compares the wanted and the reported state of a switch or dimmer, and keeps its timer wound while both are on. */
export class OutputReconciler {
  readonly reported: ReportedState;
  readonly wanted: WantedState;
  /** See `RemoteSwitch.switchedMs`. */
  switchedMs = -Infinity;
  readonly #components: ConnectionComponents;
  readonly #owner: ReconcilerOwner;
  readonly #timer: DeviceTimer;
  readonly #poll: SingleTimer;
  readonly #verification: SingleTimer;
  /** Winding switches the device on, so it waits for the device to say that it still is. */
  #isWindingDue = false;
  /** The terms that the timer last followed. */
  #terms: Terms | undefined;
  #questionsForLimit = 0;
  #mayHaveInheritedTimer = true;
  /** A device that ignores the setting is told only once, since it may write to its flash each time. */
  #wasToldToStartOff = false;
  /** The backstop setting last sent to the device. Each poll clears it, so a lost message is sent again. */
  #toldBackstop: boolean | undefined;
  #wasReachable = true;
  #previousValue: number | undefined;

  constructor(components: ConnectionComponents, owner: ReconcilerOwner) {
    const { clock } = components;
    this.#components = components;
    this.#owner = owner;
    this.reported = new ReportedState(components, owner.settings(), {
      onValue: (value, doubt) => {
        const change = this.#compare(value, doubt);
        if (this.#hasSwitched(value, doubt)) this.switchedMs = clock.monotonic();
        this.#previousValue = value;
        if (value === 0 && this.wanted.isConfirmed) this.wanted.mayHaveSwitchedOn = false;
        owner.onChange(change ?? { type: "status" });
      },
      onStuck: () => {
        this.command(0);
        owner.onChange({ type: "interrupted", fault: "It did not close" });
      },
      onStatus: () => this.#onStatus(),
    });
    this.wanted = new WantedState({
      clock,
      reported: this.reported,
      mayRepeatOn: () => this.#mayRepeatOn(),
      onSent: (value) => (value > 0 ? this.wind() : this.#timer.letRunOut()),
      onOverdue: () => owner.onChange({ type: "status" }),
    });
    this.#timer = new DeviceTimer(components, this.reported, () => this.#verify());
    this.#verification = new SingleTimer(clock, () => this.#verify());
    this.#poll = new SingleTimer(clock, () => this.#onPoll());
    this.#poll.set(POLL_EVERY_MS);
  }

  /** The longest time on that is set in the device itself, or Infinity. */
  get ownLimitMs(): number {
    const { isLimitInverted, maxOnMs = Infinity } = this.reported.traits;
    return isLimitInverted === true ? Infinity : maxOnMs;
  }

  get hasTimer(): boolean {
    const isRefused = this.#isTimerRefused && this.reported.traits.hasBackstop !== true;
    return usesTimer(this.#owner.settings().mqtt ?? {}) && !isRefused;
  }

  /** Sends a value, even if the device has reported it: that report may be out of date. */
  command(value: number): void {
    const { reported, wanted } = this;
    const isKnown = wanted.isConfirmed && reported.value === Math.round(value);
    // A run from before a restart may be under a limit that the device has yet to name.
    const mayRestartLimit = wanted.value === undefined && this.#isLimitUnknown;
    if (isKnown && value > 0 && (mayRestartLimit || !this.#mayRepeatOn()))
      return wanted.accept(value, wanted.value === undefined ? "commanded" : wanted.source);
    wanted.command(value);
    // ESPHome, for one, does not answer a command that changes nothing.
    if (!reported.canAsk && (isKnown || (value === 0 && this.#seemsOff()))) wanted.confirm();
  }

  /** Checks the device's state in a moment, and winds its timer if it is on. */
  verifySoon(): void {
    this.#verification.ensure(REPEATS_WITHIN_MS);
  }

  /** Call it when the owner's terms may have changed. */
  followTerms(): void {
    const isRunning = this.hasTimer && this.wanted.isOn;
    if (isRunning && !isDeepStrictEqual(this.#owner.terms(), this.#terms)) this.verifySoon();
  }

  /** Stores in the device what it needs to fail safe. Call it when its traits or its use may have changed. */
  ensureFailsSafe(): void {
    this.#ensureStartsOff();
    // Until the controller has set a value, it may not know of a thermostat or a block.
    if (this.wanted.value !== undefined) this.setBackstop(this.#needsBackstop);
  }

  setBackstop(isSet: boolean): void {
    const { endpoint, traits } = this.reported;
    if (traits.hasBackstop !== !isSet || this.#toldBackstop === isSet || endpoint.outage !== undefined)
      return;
    this.#toldBackstop = isSet;
    endpoint.send(endpoint.dialect.setBackstop?.(isSet) ?? []);
  }

  #ensureStartsOff(): void {
    const { endpoint, traits } = this.reported;
    if (traits.startsOff === true || endpoint.outage !== undefined) this.#wasToldToStartOff = false;
    if (traits.startsOff !== false || this.#wasToldToStartOff || endpoint.outage !== undefined) return;
    if (!mustStartOff(this.#owner.settings(), this.#owner.use())) return;
    const isCovered = traits.otherPartsOn?.every(this.#components.isLookedAfter) === true;
    const messages =
      endpoint.dialect.startOff?.(isCovered ? { ...traits, feedsOtherLoad: false } : traits) ?? [];
    this.#wasToldToStartOff = messages.length > 0;
    endpoint.send(messages);
  }

  /** Sets the device's timer now, which also switches it on. */
  wind(terms = this.#owner.terms()): void {
    const { ownLimitMs, wanted } = this;
    this.#isWindingDue = false;
    this.reported.mayHaveLostTimer = false;
    this.#terms = terms;
    // Nobody knows how much of its own limit such a run has used.
    const wouldExtend = wanted.source === "found" && ownLimitMs !== Infinity;
    const isTimed = this.hasTimer || this.#needsBackstop;
    if (isTimed && wanted.isOn && !wouldExtend) this.#timer.wind({ ...terms, ownLimitMs });
  }

  close(): void {
    this.#timer.letRunOut();
    this.#poll.cancel();
    this.#verification.cancel();
    this.wanted.close();
    this.reported.close();
  }

  get #isLimitUnknown(): boolean {
    const { endpoint, traits } = this.reported;
    return traits.maxOnMs === undefined && endpoint.dialect.traitQueries !== undefined;
  }

  /** Tasmota does not always name the command that it refuses, so the questions about its settings have to be ruled out. */
  get #isTimerRefused(): boolean {
    const { lacksTimer, maxOnMs } = this.reported.traits;
    return lacksTimer === true && maxOnMs !== undefined;
  }

  /** Whether it has no other deadline, because its firmware lacks the timer, or another relay keeps it from starting off. */
  get #needsBackstop(): boolean {
    const [settings, { unattendedMs }] = [this.#owner.settings(), this.#owner.terms()];
    const { feedsOtherLoad, hasBackstop, isLimitInverted, maxOnMs, startsOff } = this.reported.traits;
    if (unattendedMs > 0 || !usesTimer(settings.mqtt ?? {})) return false;
    if (maxOnMs !== Infinity || isLimitInverted === true) return false;
    const mayStartOn =
      startsOff === false && feedsOtherLoad === true && mustStartOff(settings, this.#owner.use());
    return hasBackstop === true || mayStartOn || this.#isTimerRefused;
  }

  get #failsSafe(): boolean {
    return failsSafe(this.#owner.settings(), this.#owner.use());
  }

  /** Tasmota's timer outlasts the "off" of a peer that stops, and would end the first run of the next peer. */
  #clearInheritedTimer(): void {
    const { endpoint } = this.reported;
    if (!this.#mayHaveInheritedTimer || !this.hasTimer) return;
    this.#mayHaveInheritedTimer = false;
    if (!this.#timer.isSet) endpoint.send(endpoint.dialect.clearTimer ?? []);
  }

  /** Also true for an "off" that may end a run that was never reported. */
  #hasSwitched(value: number, doubt: Doubt | undefined): boolean {
    if (value === 0 && this.wanted.isConfirmed && this.wanted.mayHaveSwitchedOn) return true;
    if (this.#previousValue === undefined) return value === 0 && doubt === "absence";
    return value > 0 !== this.#previousValue > 0;
  }

  #compare(value: number, doubt: Doubt | undefined): RemoteChange | undefined {
    const { reported, wanted } = this;
    if (wanted.value === undefined) return undefined;
    if (!wanted.isConfirmed) {
      const isCloseEnough = wanted.progress === "overdue" && wanted.isOn && value > 0;
      if (reported.has(wanted.value) || isCloseEnough) this.#onConfirmed();
      return undefined;
    }
    if (value > 0 !== wanted.isOn) return this.#onSurprise(value, doubt);
    if (this.#isWindingDue) this.#renew();
    else if (wanted.isOn && this.#timer.isSet && reported.mayHaveLostTimer) this.verifySoon();
    return this.#wasDimmed(value) ? this.#follow(value) : undefined;
  }

  #onConfirmed(): void {
    this.wanted.confirm();
    if (!this.wanted.isOn) return this.#timer.clear();
    this.#clearInheritedTimer();
    if (this.#isWindingDue) this.#renew();
  }

  #wasDimmed(value: number): boolean {
    const { commandedAtMs, value: level = 0 } = this.wanted;
    const hasSettled = this.#components.clock.monotonic() - commandedAtMs > CONFIRM_WITHIN_MS + TRANSITION_MS;
    return hasSettled && value !== this.#previousValue && !this.reported.has(level);
  }

  #onSurprise(value: number, doubt: Doubt | undefined): RemoteChange | undefined {
    const [owner, { reported, wanted }] = [this.#owner, this];
    const isOn = value > 0;
    const cause = !isOn && this.#timer.hasRunOut ? "timer" : doubt;
    this.#timer.clear();
    // The controller is about to end the run as well, and knows why.
    if (!isOn && owner.terms().untilMs - this.#components.machineTime.uptimeMs() < MARGIN_MS) {
      wanted.accept(0, "commanded");
      return undefined;
    }
    const response = responseTo(
      { isOn, doubt: cause, wasCommanded: wanted.source === "commanded" },
      { settings: owner.settings(), traits: reported.traits, use: owner.use() },
    );
    if (response === "follow") return this.#follow(value);
    // The controller knows how long a compressor has to rest.
    if (response === "restore" && !isOn && owner.settings().class === "cooler") {
      wanted.accept(0, "found");
      return { type: "dropped-out" };
    }
    if (response === "restore") {
      wanted.command(wanted.value ?? 0);
      return undefined;
    }
    this.command(0);
    return SWITCHED_BY_ITSELF;
  }

  #follow(value: number): RemoteChange {
    this.wanted.accept(value, "operated");
    // The report may be a late repeat of an old one.
    this.#isWindingDue = false;
    this.verifySoon();
    return { type: "operated", value };
  }

  #onStatus(): void {
    const isReachable = this.reported.endpoint.outage === undefined;
    if (isReachable && !this.#wasReachable && !this.wanted.isConfirmed) this.command(this.wanted.value ?? 0);
    this.#wasReachable = isReachable;
    // An "on" that may only be a replay.
    const isInDoubt =
      this.wanted.value === 0 && this.wanted.isConfirmed && (this.reported.lastValue ?? 0) > 0;
    if (isInDoubt && this.#failsSafe) this.command(0);
    // Some Zigbee plugs have a timer, but answer no questions.
    if (this.#isWindingDue && this.reported.isMute) this.#renew();
    this.#owner.onChange({ type: "status" });
  }

  #verify(): void {
    this.#isWindingDue = true;
    this.#terms = this.#owner.terms();
    this.reported.ask();
  }

  #renew(): void {
    const { value = 0 } = this.reported;
    if (value === 0 || this.#owner.settings().pulseMs !== undefined) return;
    if (this.#isLimitUnknown && this.#questionsForLimit++ < MAX_QUESTIONS_FOR_LIMIT) this.verifySoon();
    else this.wind();
  }

  #onPoll(): void {
    this.#poll.set(POLL_EVERY_MS);
    this.#toldBackstop = undefined;
    if (this.reported.isMute && this.wanted.value === 0 && this.#failsSafe) this.wanted.send();
    this.reported.ask({ withTraits: true });
  }

  #mayRepeatOn(): boolean {
    if (this.#owner.settings().pulseMs !== undefined) return false;
    if (this.ownLimitMs === Infinity) return true;
    // Within a short limit, it may have been on and gone off again unseen.
    return this.ownLimitMs > CONFIRM_WITHIN_MS && this.wanted.progress === "sent";
  }

  /** An interlock needs the device's word for it. */
  #seemsOff(): boolean {
    const { endpoint, lastValue, value } = this.reported;
    if (endpoint.outage !== undefined) return false;
    return this.#owner.settings().interlock === undefined
      ? !lastValue
      : value === 0 && !this.wanted.mayHaveSwitchedOn;
  }
}
