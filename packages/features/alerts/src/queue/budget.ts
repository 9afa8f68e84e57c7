// Keeps a channel within its service's daily quota. Messages are counted over any 24 hours, so the time at which a service resets
// its count does not matter.
import type { StoredChannel } from "../channels/channel-store.ts";
import type { Destination } from "../channels/destination.ts";
import type { Alert } from "../contract/index.ts";
import { type Journal, latestSent } from "./journal.ts";
import { isCritical, threadOf } from "./threads.ts";

const DAY_MS = 24 * 3_600_000;

/** Messages a day on the free plans, by host. Pushover allows 10,000 a month, and mail services count each recipient. */
const QUOTAS: ReadonlyMap<string, number> = new Map([
  ["ntfy.sh", 250],
  ["api.pushover.net", 320],
  ["smtp.gmail.com", 500],
  ["smtp.mail.me.com", 500],
  ["smtp.mail.yahoo.com", 500],
]);

/** The share of the quota at which each class of alerts begins to wait for the gathered messages. */
const SHARES = { ordinary: 0.48, repeatedCritical: 0.6, critical: 0.78 } as const;
/** The share of the quota that is reserved for gathered messages. On ntfy.sh, it allows one every half hour. */
const GATHERED_SHARE = 0.192;

/**
 * A service counts by account or by IP address, so its channels split the quota. A channel of the same kind whose secret this
 * node lacks may be one of them.
 *
 * @returns how many messages a day one channel may send; infinite if its server has no known quota
 */
export function dailyQuota(destination: Destination, channels: readonly StoredChannel[]): number {
  const host = hostOf(destination);
  const sharing = channels.filter((other) =>
    other.destination === undefined
      ? other.record.kind === destination.kind
      : hostOf(other.destination) === host,
  );
  const recipients = destination.kind === "email" ? destination.to.length : 1;
  return (QUOTAS.get(host) ?? Infinity) / Math.max(sharing.length, 1) / recipients;
}

/**
 * Decides which alerts a channel may send now. When the daily quota runs low, alerts wait and are sent together, in a gathered
 * message. Sent messages are counted in the channel's journal, so the count survives a restart or a change of the sending node.
 */
export class Budget {
  /** Whether enough time has passed since the last gathered message to send the next. */
  readonly isGatheringDue: boolean;
  readonly #quota: number;
  readonly #nowMs: number;
  readonly #usedShare: number;
  readonly #recentCritical: readonly Alert[];

  constructor({ recent, sent }: Journal, quota: number, nowMs: number) {
    const intervalMs = DAY_MS / (quota * GATHERED_SHARE);
    // The clock may have been set back.
    const isWithin = (spanMs: number, atMs: number) => Math.abs(nowMs - atMs) < spanMs;
    this.#quota = quota;
    this.#nowMs = Math.round(nowMs);
    this.#usedShare =
      sent.filter(([atMs, isGathered]) => !isGathered && isWithin(DAY_MS, atMs)).length / quota;
    this.isGatheringDue = !sent.some(([atMs, isGathered]) => isGathered && isWithin(intervalMs, atMs));
    this.#recentCritical = recent.filter(
      (alert) => isCritical(alert) && isWithin(2 * intervalMs, Date.parse(alert.at)),
    );
  }

  get isLow(): boolean {
    return this.#usedShare >= SHARES.ordinary;
  }

  /** Whether an alert may go before the next gathered message. One chattering alarm must leave room for the others. */
  hasRoomFor(alert: Alert): boolean {
    if (!isCritical(alert)) return !this.isLow;
    const isRepeated = this.#recentCritical.some(
      (other) => other.title === alert.title || threadOf(other) === threadOf(alert),
    );
    return this.#usedShare < (isRepeated ? SHARES.repeatedCritical : SHARES.critical);
  }

  /** Counts a message that the receiver has accepted. */
  spend(journal: Journal, { isGathered = false } = {}): Journal {
    if (this.#quota === Infinity) return journal;
    // Two entries with the same time would merge into one.
    let atMs = this.#nowMs;
    const taken = new Set(journal.sent.map(([each]) => each));
    while (taken.has(atMs)) atMs++;
    return { ...journal, sent: latestSent([...journal.sent, [atMs, isGathered]]) };
  }
}

function hostOf(destination: Destination): string {
  const host = destination.kind === "email" ? destination.host : new URL(destination.url).hostname;
  return host.toLowerCase().replace(/\.$/, "");
}
