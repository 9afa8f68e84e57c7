import { SingleTimer } from "@pi-controller/runtime";
import type { DeviceSettings } from "../../contract/index.ts";
import type { Origin, Report, Traits } from "../../mqtt/dialects/dialect.ts";
import { readState } from "../../mqtt/words.ts";
import type { ConnectionComponents } from "./connection.ts";
import { Endpoint, wordOf } from "./endpoint.ts";
import type { Doubt } from "./output-policy.ts";
import { ValveTravel } from "./valve-travel.ts";

/** The pauses between questions while the state is unknown. */
const ASK_AGAIN_MS = [1_000, 2_000, 4_000, 10_000, 10_000];
const LONGEST_PAUSE_MS = 30_000;
/** A device that has ignored this many questions may only answer commands. */
const MUTE_AFTER_QUESTIONS = 4;
/** Any repeats of a message have arrived by then, so that none passes for the answer to a question. */
export const REPEATS_WITHIN_MS = 500;
const ANSWER_WITHIN_MS = 2_000;
/** A device's first report after a start may precede a retained command, or come from a bridge's cache. */
const SETTLES_WITHIN_MS = 5_000;
/** Levels are rounded to the device's scale and back. */
const TOLERANCE_PERCENT = 1;

interface Listener {
  /** The device has said what its state is. */
  onValue(value: number, doubt: Doubt | undefined): void;
  /** A valve has not finished closing, and counts as on again. */
  onStuck(): void;
  /** Anything else may have changed. */
  onStatus(): void;
}

/** The reported state of a switch or dimmer. It asks the device until it knows, and never commands it. */
export class ReportedState {
  readonly endpoint: Endpoint;
  readonly travel: ValveTravel;
  /** 0 or 1, or a level in %. Undefined before the first report, and from a loss of contact until the next. */
  value: number | undefined;
  /** The latest value, however old. */
  lastValue: number | undefined;
  traits: Traits = {};
  /** Set when it starts or is out of reach. Whoever winds its timer clears this. */
  mayHaveLostTimer = false;
  readonly #clock: ConnectionComponents["clock"];
  readonly #settings: DeviceSettings;
  readonly #listener: Listener;
  readonly #question: SingleTimer;
  /** Ends the trust in an "off" that a device has not repeated since it started. */
  readonly #offExpiry: SingleTimer;
  #level = 100;
  /** The questions since its last report. */
  #unanswered = { count: 0, lastAtMs: -Infinity };
  #hasEverAnswered = false;
  #doubt: { readonly cause: Doubt; untilMs: number } | undefined;

  constructor(components: ConnectionComponents, settings: DeviceSettings, listener: Listener) {
    this.#clock = components.clock;
    this.#settings = settings;
    this.#listener = listener;
    this.#question = new SingleTimer(components.clock, () => {
      this.ask();
      listener.onStatus();
    });
    this.#offExpiry = new SingleTimer(components.clock, () => this.#distrustOff(1));
    this.travel = new ValveTravel(components.clock, () => {
      if (this.value !== undefined) this.value = 1;
      this.lastValue = 1;
      listener.onStuck();
    });
    this.endpoint = new Endpoint(components, settings, {
      onReport: (report, origin) => this.#onReport(report, origin),
      onStart: () => this.suspect("start"),
      onStatus: () => this.#onStatus(),
    });
    this.#awaitAnswer();
  }

  get canAsk(): boolean {
    return this.endpoint.dialect.queries.length > 0;
  }

  /** Whether questions are of no use, for now or for good. */
  get isMute(): boolean {
    return !this.canAsk || this.#unanswered.count >= MUTE_AFTER_QUESTIONS;
  }

  has(wanted: number): boolean {
    const { value } = this;
    return value !== undefined && value > 0 === wanted > 0 && Math.abs(value - wanted) <= TOLERANCE_PERCENT;
  }

  /** @param options.withTraits also asks for its settings, which its owner may have changed */
  ask({ withTraits = false } = {}): void {
    const { fallbackQueries = [], queries, traitQueries = [] } = this.endpoint.dialect;
    if (withTraits || this.traits.maxOnMs === undefined) this.endpoint.send(traitQueries);
    this.endpoint.send(queries);
    if (this.#needsFallback) this.endpoint.send(fallbackQueries);
    this.#awaitAnswer();
  }

  /** Doubts that the next reports show somebody's wish, and checks the state once it has settled. */
  suspect(cause: Doubt): void {
    if (this.value === 0 && this.canAsk) this.#offExpiry.ensure(ANSWER_WITHIN_MS);
    this.#question.set(ANSWER_WITHIN_MS);
    this.mayHaveLostTimer = true;
    this.#doubt = { cause, untilMs: Infinity };
  }

  close(): void {
    this.#question.cancel();
    this.#offExpiry.cancel();
    this.travel.cancel();
    this.endpoint.close();
  }

  /** The fallback question can cancel the device's own limit, so it is a last resort unless there is known to be none. */
  get #needsFallback(): boolean {
    const { maxOnMs } = this.traits;
    if (this.#hasEverAnswered) return false;
    return maxOnMs === undefined ? this.isMute : maxOnMs === Infinity && this.#unanswered.count > 0;
  }

  #awaitAnswer(): void {
    if (!this.canAsk || this.endpoint.outage !== undefined) return;
    const { count } = this.#unanswered;
    this.#unanswered = { count: count + 1, lastAtMs: this.#clock.monotonic() };
    if (this.value === undefined || !this.isMute) this.#question.set(ASK_AGAIN_MS[count] ?? LONGEST_PAUSE_MS);
  }

  #onStatus(): void {
    const { outage } = this.endpoint;
    if (outage !== undefined) {
      if (this.value !== undefined || outage.status === "failed") this.suspect("absence");
      this.value = undefined;
      this.#unanswered.count = 0;
    } else if (this.value === undefined && this.#unanswered.count === 0) {
      // The endpoint has just asked.
      this.#awaitAnswer();
    }
    this.#listener.onStatus();
  }

  #onReport(report: Report, origin: Origin): void {
    this.traits = { ...this.traits, ...report.traits };
    if (report.state !== undefined) this.travel.take(report);
    const value = this.travel.phase === "stuck" ? 1 : this.#valueOf(report);
    if (value === undefined) {
      if (report.traits !== undefined) this.#listener.onStatus();
    } else if (origin === "echo") this.#onEcho(value);
    else if (origin === "replay" && this.canAsk) this.#onReplay(value);
    else this.#accept(value, origin);
  }

  /** The device has received the command. "Off" also takes its own word, if it is one that answers questions. */
  #onEcho(value: number): void {
    if (value > 0 || !this.#hasEverAnswered) this.#accept(value, "echo");
    if (this.#hasEverAnswered) this.#question.set(0);
  }

  /** A replay proves nothing. But a real report can look like one, so an "on" is enough to stop saying "off". */
  #onReplay(value: number): void {
    if (value === this.value) return;
    this.#question.set(REPEATS_WITHIN_MS);
    this.#distrustOff(value);
  }

  #distrustOff(possibleValue: number): void {
    if (this.value !== 0) return;
    this.value = undefined;
    this.lastValue = possibleValue;
    this.#listener.onStatus();
  }

  #valueOf(report: Report): number | undefined {
    const { kind, mqtt = {} } = this.#settings;
    const word = wordOf(report);
    this.#level = report.percent || this.#level;
    const onValue = kind === "dimmer" ? this.#level : 1;
    // A new level alone leaves it on or off.
    if (word === undefined) return report.percent === undefined ? undefined : this.value && onValue;
    const isOn = readState(word, mqtt);
    return isOn === undefined ? undefined : Number(isOn) * onValue;
  }

  #accept(value: number, origin: Origin): void {
    const nowMs = this.#clock.monotonic();
    const isAnswer = origin === "measurement" && nowMs - this.#unanswered.lastAtMs < ANSWER_WITHIN_MS;
    this.#hasEverAnswered ||= isAnswer;
    this.#unanswered = { count: 0, lastAtMs: -Infinity };
    this.#question.cancel();
    this.#offExpiry.cancel();
    this.value = value;
    this.lastValue = value;
    this.#listener.onValue(value, this.#doubtAt(nowMs) ?? (isAnswer ? "unseen" : undefined));
  }

  /** A doubt lasts from its cause until shortly after the next report. */
  #doubtAt(nowMs: number): Doubt | undefined {
    const doubt = this.#doubt;
    if (doubt === undefined || doubt.untilMs < nowMs) return undefined;
    doubt.untilMs = Math.min(doubt.untilMs, nowMs + SETTLES_WITHIN_MS);
    this.#question.set(ANSWER_WITHIN_MS);
    return doubt.cause;
  }
}
