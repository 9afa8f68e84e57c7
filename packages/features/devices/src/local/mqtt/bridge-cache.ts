// Follows `publishCached` in Zigbee2MQTT's controller.ts and extension/homeassistant.ts, and `optimistic` in extension/publish.ts.
import type { Clock } from "@pi-controller/runtime";
import { type PayloadFields, parsePayload } from "@pi-controller/schema/payload";
import type { FieldValue, Message, Origin } from "../../mqtt/dialects/dialect.ts";

/** The bridge says that it is online, starts its extensions, and then sends its cache. */
const USUAL_REPLAY_MS = 15_000;
const SLOWEST_REPLAY_MS = 60_000;
/** The radio gives up on a command after ten seconds. */
const ECHO_WITHIN_MS = 12_000;
/** A copy of a message comes sooner than this, and the echo of a repeated command later. */
const COPIES_WITHIN_MS = 500;
/** The fields that the bridge adds itself, or leaves out of its cache. */
const UNCACHED = /^(linkquality$|elapsed$|no_occupancy_since$|action|update|device\.)/;

interface Replay {
  /** Its earliest time, by the monotonic clock. */
  readonly fromMs: number;
  /** Whether no message has come since then. */
  readonly isAwaited: boolean;
}

interface Echo {
  readonly value: FieldValue;
  readonly untilMs: number;
}

/** Tells a Zigbee device's own reports from those that Zigbee2MQTT makes for it. Nothing in a message marks the difference. */
export class BridgeCache {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #echoedField: string;
  #replays: Replay[] = [];
  #echoes: Echo[] = [];
  #lastContent: string | undefined;
  #connectedAtMs = -Infinity;
  #awaitsAnswer = false;
  /** Since when messages have had no link quality. The first of them is the replay of a bridge that has started. */
  #unheardSinceMs: number | undefined;

  constructor(clock: Pick<Clock, "monotonic">, echoedField: string) {
    this.#echoedField = echoedField;
    this.#clock = clock;
  }

  expectReplay(afterMs: number): void {
    this.#replays = [
      ...this.#recentReplays(),
      { fromMs: this.#clock.monotonic() + afterMs, isAwaited: true },
    ];
  }

  /** A replay may have been announced while the broker was out of reach. */
  onReconnect(): void {
    this.#unheardSinceMs = undefined;
    if (this.#lastContent !== undefined) this.#connectedAtMs = this.#clock.monotonic();
  }

  onSent([topic, payload]: Message): void {
    const value = parsePayload(payload)[this.#echoedField];
    this.#awaitsAnswer = true;
    if (!topic.endsWith("/set") || value === undefined) return;
    this.#echoes = [...this.#dueEchoes(), { value, untilMs: this.#clock.monotonic() + ECHO_WITHIN_MS }];
  }

  /** Call it once for each message on the device's topic, in order. */
  classify(fields: PayloadFields, isRetained: boolean): Origin {
    const content = JSON.stringify(Object.entries(fields).filter(([name]) => !UNCACHED.test(name)));
    const origin = isRetained ? "replay" : this.#classifyLive(fields, content);
    this.#lastContent = content;
    return origin;
  }

  #classifyLive(fields: PayloadFields, content: string): Origin {
    const nowMs = this.#clock.monotonic();
    // The cache never holds a button's action.
    if (fields["action"]) return "measurement";
    // The bridge has no link quality until it has heard from the device.
    this.#unheardSinceMs = fields["linkquality"] === null ? (this.#unheardSinceMs ?? nowMs) : undefined;
    const isReplay = this.#isReplay(content, "last_seen" in fields);
    this.#replays = this.#recentReplays().map((each) => ({ ...each, isAwaited: each.fromMs > nowMs }));
    this.#awaitsAnswer = false;
    if (isReplay) return "replay";
    const echoes = this.#dueEchoes();
    const index = echoes.findIndex(({ value }) => fields[this.#echoedField] === value);
    this.#echoes = echoes.slice(index + 1);
    if (this.#unheardSinceMs === undefined) return index < 0 ? "measurement" : "echo";
    return index < 0 || nowMs - this.#unheardSinceMs < COPIES_WITHIN_MS ? "replay" : "echo";
  }

  #isReplay(content: string, hasTimestamp: boolean): boolean {
    const nowMs = this.#clock.monotonic();
    const isUnchanged = content === this.#lastContent;
    const isRepeat = isUnchanged && !this.#awaitsAnswer;
    if (isRepeat && (hasTimestamp || nowMs - this.#connectedAtMs < SLOWEST_REPLAY_MS)) return true;
    return this.#replays.some(({ fromMs, isAwaited }) => {
      const ageMs = nowMs - fromMs;
      if (ageMs < 0) return false;
      if (!isAwaited) return isRepeat && ageMs < SLOWEST_REPLAY_MS;
      // The cache can differ from the last message: it is saved only every five minutes, and messages get lost.
      return isUnchanged || ageMs < (this.#lastContent === undefined ? SLOWEST_REPLAY_MS : USUAL_REPLAY_MS);
    });
  }

  #recentReplays(): Replay[] {
    return this.#replays.filter(({ fromMs }) => this.#clock.monotonic() - fromMs < SLOWEST_REPLAY_MS);
  }

  #dueEchoes(): Echo[] {
    return this.#echoes.filter(({ untilMs }) => untilMs > this.#clock.monotonic());
  }
}
