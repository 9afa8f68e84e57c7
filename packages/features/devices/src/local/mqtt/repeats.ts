import type { Clock } from "@pi-controller/runtime";
import type { PayloadFields } from "@pi-controller/schema/payload";
import type { MqttAddress } from "../../contract/index.ts";

/** The fields with which Shelly and Zigbee2MQTT tell one event from the next. */
const EVENT_ID = /(^|\.)event_cnt$|^params\.(events\.\d+\.)?ts$|^last_seen$/;
/** A first-generation Shelly repeats its last event every 30 seconds, and when it reconnects, which can take a minute. */
const SHELLY_REPEATS_WITHIN_MS = 65_000;
/** Short, because a counter starts again when its device does. */
const LATE_COUNTS_WITHIN_MS = 10_000;
/** A press during a shorter gap still counts when the device repeats it. */
const SHORT_GAP_MS = 30_000;
const MAX_REMEMBERED = 32;
/** No finger is this fast. */
const COPIES_WITHIN_MS = 120;

interface Heard {
  readonly key: string;
  readonly atMs: number;
}

/** Recognises a message that repeats an earlier event of a button. */
export class Repeats {
  readonly #clock: Pick<Clock, "monotonic">;
  /** A button that sleeps sends nothing until it is pressed. */
  readonly #sleeps: boolean;
  #lastId: string | undefined;
  #recent: Heard[] = [];
  /** Since when nobody has been listening, by the monotonic clock. */
  #gapSinceMs: number | undefined = -Infinity;
  /** Until then, an unknown count may be that of a press during the gap. */
  #doubtsUntilMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonic">, { sleeps = false }: MqttAddress) {
    this.#clock = clock;
    this.#sleeps = sleeps;
  }

  /** Identifies the newest event, if the device numbers or dates its events. */
  get lastId(): string | undefined {
    return this.#lastId;
  }

  /** Takes the previous peer's `lastId`, unless a message has come already. */
  restore(lastId: string, outageMs: number): void {
    if (this.#lastId !== undefined) return;
    this.#lastId = lastId;
    this.#gapSinceMs = this.#clock.monotonic() - outageMs;
  }

  setListening(isListening: boolean): void {
    const nowMs = this.#clock.monotonic();
    if (!isListening) this.#gapSinceMs ??= nowMs;
    else if (this.#gapSinceMs !== undefined) {
      const isUpToDate = this.#lastId !== undefined && nowMs - this.#gapSinceMs < SHORT_GAP_MS;
      this.#doubtsUntilMs = isUpToDate ? -Infinity : nowMs + SHELLY_REPEATS_WITHIN_MS;
      this.#gapSinceMs = undefined;
    }
  }

  /** Call it once for each of the button's messages, including replays and those with an empty action. */
  isRepeat(action: string, message: PayloadFields): boolean {
    const stamps = Object.entries(message).filter(([name, value]) => EVENT_ID.test(name) && value !== null);
    if (stamps.length === 0) return this.#wasHeard(action, COPIES_WITHIN_MS);
    const id = JSON.stringify([action, ...stamps.map(([, value]) => value)]);
    const isCounted = stamps.some(([name]) => name.endsWith("event_cnt"));
    // The answer to the first query can come before the driver has started.
    this.setListening(true);
    const isDoubtful = isCounted && !this.#sleeps && this.#clock.monotonic() < this.#doubtsUntilMs;
    this.#doubtsUntilMs = -Infinity;
    // The device has restarted, and will use its counts again.
    if (message["event_cnt"] === 0) this.#recent = [];
    if (id === this.#lastId || this.#wasHeard(id, isCounted ? LATE_COUNTS_WITHIN_MS : Infinity)) return true;
    this.#lastId = id;
    return isDoubtful;
  }

  /** Remembers the key if it is new. */
  #wasHeard(key: string, withinMs: number): boolean {
    const atMs = this.#clock.monotonic();
    if (this.#recent.some((each) => each.key === key && atMs - each.atMs < withinMs)) return true;
    this.#recent = [...this.#recent, { key, atMs }].slice(-MAX_REMEMBERED);
    return false;
  }
}
