import { type Clock, RateLimiter } from "@pi-controller/runtime";
import type { Alert } from "../contract/index.ts";
import { idsOf, type QueuedAlert } from "./journal.ts";
import { isCritical } from "./threads.ts";

/** Lower than the channel's rate, so that one chattering sensor cannot use that up. */
const PER_TITLE = { burst: 3, perSecond: 1 / 60, maxSenders: 64 };
/** Telegram, the strictest service, takes 20 messages a minute for a group. */
const PER_CHANNEL = { burst: 12, perSecond: 1 / 30, maxSenders: 1 };
/** How long a node keeps asking the holders about an alert that it has not tried itself. */
const EXPIRY_MS = 60_000;

/** The critical alerts of one channel that are owed an attempt at once. Those of a flood are left to the regular messages. */
export class ExpressList {
  readonly #clock: Clock;
  readonly #perTitle = new RateLimiter(PER_TITLE);
  readonly #perChannel = new RateLimiter(PER_CHANNEL);
  /** By id, for each critical alert that waits: until when it is owed an attempt, by the monotonic clock. */
  #untilMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Admits the new ones among `waiting`. @returns all that are owed an attempt */
  update(waiting: readonly QueuedAlert[]): QueuedAlert[] {
    const nowMs = this.#clock.monotonic();
    const critical = waiting.filter((alert) => isCritical(alert) && alert.deferred === undefined);
    const isOwed = ({ id }: Alert) => (this.#untilMs.get(id) ?? 0) > nowMs;
    const fresh = critical.filter(
      ({ id, title }) => !this.#untilMs.has(id) && this.#perTitle.take(title, nowMs) === 0,
    );
    // Alerts that will share a message count once.
    const hasRoom = fresh.length > 0 && (critical.some(isOwed) || this.#perChannel.take("", nowMs) === 0);
    const admitted = new Set(hasRoom ? idsOf(fresh) : []);
    this.#untilMs = new Map(
      critical.map(({ id }) => [id, admitted.has(id) ? nowMs + EXPIRY_MS : (this.#untilMs.get(id) ?? 0)]),
    );
    return critical.filter(isOwed);
  }

  /** Leaves these alerts to the regular messages from now on. */
  remove(alerts: readonly Alert[]): void {
    for (const { id } of alerts) this.#untilMs.set(id, 0);
  }
}
