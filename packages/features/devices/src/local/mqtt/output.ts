import type { DeviceState } from "@pi-controller/device-model";
import type { OutputTerms } from "@pi-controller/hardware";
import type { GpioValue } from "@pi-controller/hardware/schemas";
import { SingleTimer, type Unsubscribe, unlessLate } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { NO_TIMER, usesTimer } from "../../mqtt/address.ts";
import type { Report } from "../../mqtt/dialects/dialect.ts";
import { readState } from "../../mqtt/words.ts";
import type { DeviceRecord } from "../../records.ts";
import { problemOf, tidy } from "../driver.ts";
import { NO_PIN } from "../drivers.ts";
import type { HeldPin, RemoteChange } from "../reservations.ts";
import type { ConnectionComponents, MqttConnection, Stops } from "./connection.ts";
import { DeviceTimer } from "./device-timer.ts";
import { Endpoint, wordOf } from "./endpoint.ts";

/** A device that has not confirmed a command by then is asked for its state. */
const ASK_AFTER_MS = 1_000;
const CONFIRM_WITHIN_MS = 4_000;
/** The pause after a command that was not confirmed. The controller would try every second. */
const RETRY_AFTER_MS = 10_000;
/** For this long after such a command, going on is its late effect and not somebody's wish. */
const LATE_WITHIN_MS = 30_000;
/** A lamp reports the levels that it passes on its way. */
const TRANSITION_MS = 3_000;
/** Levels are rounded to the device's scale and back. */
const TOLERANCE_PERCENT = 1;

/** A switch or dimmer as a pin for its controller. A write succeeds once the device has reported the value. */
export class MqttOutput implements MqttConnection {
  readonly endpoint: Endpoint;
  readonly pin: HeldPin;
  readonly #components: ConnectionComponents;
  readonly #stops: Stops;
  readonly #record: () => DeviceRecord;
  readonly #unobserve: Unsubscribe;
  readonly #review: SingleTimer;
  readonly #silence: SingleTimer;
  readonly #question: SingleTimer;
  #timer: DeviceTimer | undefined;
  #notify: ((change: RemoteChange) => void) | undefined;
  #terms: OutputTerms = { isOn: false, untilMs: Infinity, unattendedMs: 0 };
  /** The last value that the controller wrote. */
  #wanted: number | undefined;
  /** Undefined before its first report, and after it was out of reach. */
  #reported: number | undefined;
  /** The reported value that the controller was last told of. */
  #compared: number | undefined;
  #level = 100;
  /** Whether it was out of reach since it last had the wanted value. */
  #wasAway = true;
  /** Whether it has not reported "off" since it was last told to go on, or said that it was. */
  #mayBeOn = false;
  #hasIgnoredQuery = false;
  #sentAtMs = -Infinity;
  /** Ends the wait of the write that is under way. */
  #wake: (() => void) | undefined;
  #failure: { readonly text: string; readonly value: number; readonly atMs: number } | undefined;

  constructor(components: ConnectionComponents, stops: Stops, record: () => DeviceRecord) {
    const { mqtt = {} } = record().settings;
    this.#components = components;
    this.#stops = stops;
    this.#record = record;
    this.#review = new SingleTimer(components.clock, () => this.#compare());
    this.#question = new SingleTimer(components.clock, () => this.endpoint.query());
    this.#silence = new SingleTimer(components.clock, () => this.#onSilence());
    this.#silence.set(RETRY_AFTER_MS);
    this.endpoint = new Endpoint(components, record().settings, {
      onReport: (report, origin) => this.#onReport(report, origin === "replay"),
      onStatus: () => this.#onStatus(),
    });
    const timing = { isZigbee: mqtt.zigbee2mqtt !== undefined, onDue: () => this.#renew() };
    if (usesTimer(mqtt)) this.#timer = new DeviceTimer(components, this.endpoint, timing);
    this.#unobserve = stops.observeHalts({
      onHalt: () => this.#halt(),
      unconfirmed: () => (this.#mayBeOn || !this.endpoint.hasBroker ? record().name : undefined),
    });
    this.pin = {
      ...NO_PIN,
      write: (signal) => this.#write(outputValueOf(signal)),
      makeSafe: () => this.#command(0),
      setTerms: (terms) => this.#setTerms(terms),
      shown: (state) => this.#shown(state),
      listen: ({ onRemoteChange }) => {
        this.#notify = onRemoteChange;
        return () => {
          this.#notify = undefined;
        };
      },
    };
  }

  close(): void {
    const staysOn = this.#components.shutdown.aborted && this.#outlastsNode;
    if (this.#mayBeOn && !staysOn && this.#wanted !== undefined) this.#send(0);
    this.#timer?.letRunOut();
    this.#review.cancel();
    this.#silence.cancel();
    this.#question.cancel();
    this.#unobserve();
    this.endpoint.close();
  }

  get #outlastsNode(): boolean {
    return this.#terms.unattendedMs === Infinity && this.#terms.untilMs === Infinity;
  }

  /** Unlike a pin, it can stay on through a planned reboot. */
  #stopRefusal(): MeshError | undefined {
    return this.#stops.stopRefusal({ ignoresPause: this.#outlastsNode });
  }

  async #write(value: number): Promise<void> {
    const { afterRestart, interlock, unattendedSeconds } = this.#record().settings;
    const isLeftAlone = unattendedSeconds === "forever" && (afterRestart ?? interlock) === undefined;
    const stop = this.#stopRefusal();
    if (this.#wanted === undefined && value === 0 && isLeftAlone && stop === undefined) this.#wanted = 0;
    else await this.#command(stop === undefined ? value : 0);
    const refusal = stop ?? this.#stopRefusal();
    if (refusal !== undefined) throw refusal;
    // Further reports may have come with the confirmation.
    this.#review.set(0);
  }

  /** @throws MeshError UNAVAILABLE unless the device has the value */
  async #command(value: number): Promise<void> {
    const { clock } = this.#components;
    const { outage } = this.endpoint;
    const isRepeat = value === this.#wanted;
    const isRecent = clock.monotonic() - this.#sentAtMs < RETRY_AFTER_MS;
    if (outage !== undefined) {
      // The broker may be wrong about its being offline.
      if (this.#mayBeOn && (this.#wanted !== 0 || !isRecent)) this.#send(0);
      this.#wanted = 0;
      throw this.#error(outage.problem);
    }
    const failure = this.#failureWithin(RETRY_AFTER_MS);
    if (failure !== undefined && (failure.value > 0 || !this.#has(0))) throw this.#error(failure.text);
    if (this.#has(value) && (isRepeat || this.#reported === Math.round(value))) {
      // The report may be out of date, and a second "off" does no harm.
      if (value === 0 && !this.#wanted && !isRecent && this.#stopRefusal() === undefined) this.#send(0);
      this.#wanted = value;
      if (!isRepeat && value > 0) this.#timer?.wind(this.#terms);
      return;
    }
    const isPresumedOff = value === 0 && this.#canPresumeOff();
    if (!(isPresumedOff && isRepeat && isRecent)) this.#send(value);
    if (!isPresumedOff) await this.#confirm(value);
  }

  /** A device that cannot be asked may not answer a command that changes nothing. */
  #canPresumeOff(): boolean {
    return (
      !this.#mayBeOn &&
      this.endpoint.dialect.queries.length === 0 &&
      this.#record().settings.interlock === undefined
    );
  }

  async #confirm(value: number): Promise<void> {
    const { clock } = this.#components;
    const before = this.#reported;
    this.#question.set(ASK_AFTER_MS);
    const woken = new Promise<boolean>((resolve) => (this.#wake = () => resolve(true)));
    const isConfirmed = await unlessLate(clock, CONFIRM_WITHIN_MS, woken, async () => false);
    this.#question.cancel();
    this.#wake = undefined;
    if (isConfirmed) return;
    const reported = this.#reported;
    // A dimmer with a lowest level of its own. Its state shows the difference.
    if (value > 0 && (reported ?? 0) > 0) return;
    const word = (each: number): string => (each > 0 ? "on" : "off");
    const last = reported ?? before;
    const detail =
      last === undefined
        ? `it does not answer on ${this.endpoint.dialect.topics[0]}`
        : `it last reported ${word(last)}`;
    this.#failure = { text: `It did not switch ${word(value)}: ${detail}`, value, atMs: clock.monotonic() };
    if (value > 0) this.#send(0);
    if (reported === undefined && before === undefined) this.#mayBeOn &&= value === 0;
    throw this.#error(this.#failure.text);
  }

  #send(value: number): void {
    this.#wanted = value;
    this.#mayBeOn ||= value > 0;
    this.#sentAtMs = this.#components.clock.monotonic();
    this.endpoint.send(this.endpoint.dialect.set(value));
    if (value > 0) this.#timer?.wind(this.#terms);
    else this.#timer?.letRunOut();
  }

  #halt(): void {
    if (this.#stopRefusal() === undefined) return;
    this.#send(0);
    this.#wake?.();
    this.#notify?.({ type: "interrupted" });
  }

  #setTerms(terms: OutputTerms): void {
    const before = this.#terms;
    this.#terms = terms;
    const isSame = terms.unattendedMs === before.unattendedMs && terms.untilMs === before.untilMs;
    if (isSame || !terms.isOn) return;
    // A pulse must not be repeated.
    if (this.#record().settings.pulseMs === undefined) this.#renew();
  }

  #renew(): void {
    const [timer, reported = 0, wanted = 0] = [this.#timer, this.#reported, this.#wanted];
    if (timer === undefined || reported === 0 || wanted === 0) return;
    // Some firmware cancels its timer only with an ordinary command.
    if (this.#outlastsNode) this.endpoint.send(this.endpoint.dialect.set(reported));
    timer.wind(this.#terms);
  }

  #onStatus(): void {
    if (this.endpoint.outage !== undefined) {
      this.#reported = undefined;
      this.#wasAway = true;
      this.#hasIgnoredQuery = false;
    } else if (this.#reported === undefined) this.#silence.set(RETRY_AFTER_MS);
    this.#notify?.({ type: "status" });
  }

  #onSilence(): void {
    if (this.#reported !== undefined || this.endpoint.outage !== undefined) return;
    this.#hasIgnoredQuery = true;
    this.endpoint.query();
    this.#notify?.({ type: "status" });
  }

  #onReport(report: Report, isOld: boolean): void {
    const { kind, mqtt = {} } = this.#record().settings;
    if (report.lacksTimer === true && !isOld && (this.#wanted ?? 0) > 0) {
      this.#timer?.letRunOut();
      this.#timer = undefined;
      this.#notify?.({ type: "status" });
    }
    if (isOld && this.endpoint.dialect.queries.length > 0) return this.#question.ensure(ASK_AFTER_MS);
    const word = wordOf(report);
    const wasOn =
      this.#reported === undefined || report.percent === undefined ? undefined : this.#reported > 0;
    const isOn = word === undefined ? wasOn : readState(word, mqtt);
    this.#level = report.percent || this.#level;
    if (isOn === undefined) return;
    this.#reported = isOn ? (kind === "dimmer" ? this.#level : 1) : 0;
    this.#mayBeOn = isOn || (this.#wake !== undefined && this.#wanted !== 0);
    if (this.#wake === undefined) return this.#compare();
    if (!this.#has(this.#wanted ?? 0)) return;
    if (isOn) this.#failure = undefined;
    this.#wake();
  }

  /** Tells the controller what the reported value means. */
  #compare(): void {
    const [reported, wanted, wasAway] = [this.#reported, this.#wanted, this.#wasAway];
    if (reported === undefined || wanted === undefined || this.#wake !== undefined) return;
    const hasRunOut = this.#timer?.hasRunOut === true;
    const isNews = reported !== this.#compared;
    this.#compared = reported;
    this.#wasAway = false;
    if (reported === 0) this.#timer?.cancel();
    if (reported === 0 && this.#failure?.value === 0) this.#failure = undefined;
    if (reported > 0 === wanted > 0) {
      if (wasAway) this.#renew();
      const isSettled =
        this.#components.clock.monotonic() - this.#sentAtMs > CONFIRM_WITHIN_MS + TRANSITION_MS;
      const wasDimmed = isNews && isSettled && !this.#has(wanted);
      return this.#notify?.(wasDimmed ? { type: "operated", value: reported } : { type: "status" });
    }
    // A heater that comes back on after a power cut was not switched on by anybody, unlike a bulb behind a wall switch.
    const isAccident =
      reported === 0
        ? wasAway || hasRunOut
        : this.#failureWithin(LATE_WITHIN_MS) !== undefined || (wasAway && !this.#isLight());
    this.#notify?.(
      isAccident
        ? { type: "interrupted", fault: "It has switched by itself" }
        : { type: "operated", value: reported },
    );
  }

  #isLight(): boolean {
    const { settings } = this.#record();
    const { unattendedMs } = this.#terms;
    return (
      unattendedMs === Infinity ||
      (unattendedMs > 0 && (settings.class === "light" || settings.kind === "dimmer"))
    );
  }

  #has(value: number): boolean {
    const reported = this.#reported;
    return (
      reported !== undefined && reported > 0 === value > 0 && Math.abs(reported - value) <= TOLERANCE_PERCENT
    );
  }

  #failureWithin(durationMs: number): { readonly text: string; readonly value: number } | undefined {
    const ageMs = this.#components.clock.monotonic() - (this.#failure?.atMs ?? -Infinity);
    return ageMs < durationMs ? this.#failure : undefined;
  }

  #shown(state: DeviceState): DeviceState {
    const { outage, silence } = this.endpoint;
    const { protection, status, values } = state;
    const reported = this.#reported;
    if (status === "failed") return state;
    // Only a command may make it report, so it has to stay operable.
    const isMute = this.endpoint.dialect.queries.length === 0 || this.#hasIgnoredQuery;
    if (outage === undefined && reported === undefined && isMute)
      return { ...state, warning: this.#failure?.text ?? silence.problem };
    if (outage !== undefined || reported === undefined)
      return { ...(outage ?? silence), ...(protection && { protection }) };
    const [channel = "", value = 0] = Object.entries(values)[0] ?? [];
    const isUnguarded = reported > 0 && this.#timer === undefined && this.#terms.unattendedMs === 0;
    const offLevel =
      reported > 0 && value > 0 && !this.#has(value) ? `It was set to ${Math.round(value)} %` : undefined;
    const warning = this.#failure?.text ?? offLevel ?? state.warning ?? (isUnguarded ? NO_TIMER : undefined);
    return {
      ...state,
      values: { [channel]: this.#has(value) ? value : reported },
      ...(warning && { warning: problemOf(warning) }),
    };
  }

  #error(problem: string): MeshError {
    return new MeshError("UNAVAILABLE", problem, { manual: "guides/mqtt-devices#outputs" });
  }
}

function outputValueOf(signal: GpioValue): number {
  return "level" in signal ? Number(signal.level === "high") : tidy((signal.dutyCycle ?? 0) * 100);
}
