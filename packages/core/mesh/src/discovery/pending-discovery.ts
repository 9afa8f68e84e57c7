import { Emitter, limitedLogger, RateLimiter, type Service, SingleTimer } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MAX_ADDRESSES } from "./interfaces.ts";
import {
  type MdnsTopic,
  type ReceivedAnnouncement,
  type TopicComponents,
  TTL_SECONDS,
  topicService,
} from "./mdns-topic.ts";
import {
  PENDING_TYPE,
  type PendingChange,
  type PendingDiscovery,
  type PendingPeer,
  pendingPeerOf,
} from "./pending.ts";

/** New peers beyond this limit are ignored, so that a flood cannot evict known ones. */
export const MAX_PENDING = 256;
/**
 * A goodbye takes effect after this delay, unless the peer announces itself again (RFC 6762 section 10.1).
 */
const GOODBYE_MS = 1_000;
/** Minimum interval between change notifications for one peer. */
const CHANGE_INTERVAL_MS = 1_000;

interface Entry {
  peer: PendingPeer;
  /** The expiry time of each address, least recently seen first. */
  readonly addresses: Map<string, number>;
  expiresMs: number;
  toldMs: number;
  /** True while a change has not been reported. */
  isChanged: boolean;
}

/**
 * Tracks unclaimed peers and their unreported changes. Times are monotonic, in ms.
 *
 * A peer announces different addresses on each interface, and they are merged.
 */
export class PendingTable {
  readonly #entries = new Map<NodeId, Entry>();

  get size(): number {
    return this.#entries.size;
  }

  all(): PendingPeer[] {
    return [...this.#entries.values()].map(({ peer }) => peer);
  }

  /**
   * Records a peer's announcement.
   *
   * @param ttlSeconds capped at `TTL_SECONDS`
   * @returns false if the table is full
   */
  heard(peer: PendingPeer, ttlSeconds: number, nowMs: number): boolean {
    const entry = this.#entries.get(peer.peer);
    if (entry === undefined && this.#entries.size >= MAX_PENDING) return false;
    const expiresMs = nowMs + Math.min(ttlSeconds, TTL_SECONDS) * 1_000;
    if (entry === undefined) {
      const addresses = new Map(peer.addresses.map((address) => [address, expiresMs]));
      const toldMs = Number.NEGATIVE_INFINITY;
      this.#entries.set(peer.peer, { peer, addresses, expiresMs, toldMs, isChanged: true });
      return true;
    }
    entry.expiresMs = expiresMs;
    const addresses = addressesAfter(entry.addresses, peer.addresses, expiresMs, nowMs);
    const next = { ...peer, addresses };
    if (!isSame(next, entry.peer)) entry.isChanged = true;
    entry.peer = next;
    return true;
  }

  /** Records a peer's goodbye. */
  goodbye(id: NodeId, nowMs: number): void {
    const entry = this.#entries.get(id);
    if (entry !== undefined) entry.expiresMs = Math.min(entry.expiresMs, nowMs + GOODBYE_MS);
  }

  /** Returns the changes that are due, and marks them as reported. */
  changes(nowMs: number): PendingChange[] {
    const changes: PendingChange[] = [];
    for (const [id, entry] of this.#entries) {
      if (entry.expiresMs <= nowMs) {
        this.#entries.delete(id);
        if (entry.toldMs > Number.NEGATIVE_INFINITY) changes.push({ kind: "lost", peer: entry.peer });
      } else if (entry.isChanged && entry.toldMs + CHANGE_INTERVAL_MS <= nowMs) {
        entry.isChanged = false;
        entry.toldMs = nowMs;
        changes.push({ kind: "found", peer: entry.peer });
      }
    }
    return changes;
  }

  /** When the next change is due; Infinity if the table is empty. */
  get nextDueMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { expiresMs, isChanged, toldMs } of this.#entries.values()) {
      nextMs = Math.min(nextMs, expiresMs, isChanged ? toldMs + CHANGE_INTERVAL_MS : nextMs);
    }
    return nextMs;
  }
}

/** @returns the unexpired addresses; the least recently seen are evicted if there are too many */
function addressesAfter(
  known: Map<string, number>,
  heard: readonly string[],
  expiresMs: number,
  nowMs: number,
): string[] {
  for (const address of heard) {
    known.delete(address);
    known.set(address, expiresMs);
  }
  for (const [address, endsMs] of known) {
    if (endsMs <= nowMs || known.size > MAX_ADDRESSES) known.delete(address);
  }
  return [...known.keys()];
}

function isSame(one: PendingPeer, other: PendingPeer): boolean {
  const addresses = new Set(one.addresses);
  return (
    one.name === other.name &&
    one.joinToken === other.joinToken &&
    addresses.size === other.addresses.length &&
    other.addresses.every((address) => addresses.has(address))
  );
}

interface Options {
  /** Ignored in announcements, because this peer was once unclaimed itself. */
  readonly self: NodeId;
}

const LOG_PERIOD_MS = 60_000;
/** Unclaimed peers can be forged. The burst still covers a roomful of real ones powered on together. */
const LOG_RATE = { perSecond: 1, burst: 40, maxSenders: 1 } as const;

/** Finds the unclaimed peers on the local network, for a member to show and to admit. */
export function pendingDiscovery(components: TopicComponents, { self }: Options): PendingDiscovery & Service {
  const { clock, logger } = components;
  const limited = limitedLogger(components, LOG_PERIOD_MS);
  const events = new Emitter<PendingChange>((error) =>
    logger.error({ error }, "A listener for pending peers failed"),
  );
  const rate = new RateLimiter(LOG_RATE);
  const table = new PendingTable();
  const notifyTimer = new SingleTimer(clock, tell);
  let isRunning = false;
  const topic: MdnsTopic = { browsed: { type: PENDING_TYPE }, heard };
  const service = topicService("pending-discovery", components, topic, (subscriptions) => {
    isRunning = true;
    subscriptions.add(notifyTimer, () => {
      isRunning = false;
    });
    tell();
  });
  return { ...service, observe: (listener) => events.on(listener), pending: () => table.all() };

  function heard(received: ReceivedAnnouncement): void {
    const peer = pendingPeerOf(received.texts);
    if (!isRunning || peer === undefined || peer.peer === self) return;
    const nowMs = clock.monotonic();
    if (received.ttlSeconds === 0) table.goodbye(peer.peer, nowMs);
    else if (!table.heard(peer, received.ttlSeconds, nowMs)) {
      limited.warn(
        peer,
        `Ignored an unclaimed peer: the limit of ${MAX_PENDING} was reached, possibly by forged announcements`,
      );
    }
    tell();
  }

  /** Emits the changes that are due and schedules the next run. */
  function tell(): void {
    for (const change of table.changes(clock.monotonic())) {
      log(change);
      events.emit(change);
    }
    const dueMs = table.nextDueMs;
    if (!isRunning || dueMs === Number.POSITIVE_INFINITY) notifyTimer.cancel();
    else notifyTimer.set(Math.max(0, dueMs - clock.monotonic()));
  }

  function log({ kind, peer }: PendingChange): void {
    if (rate.take("", clock.monotonic()) > 0) return;
    if (kind === "found") logger.info(peer, "Found a node on the local network that is waiting for approval");
    else logger.info({ peer: peer.peer, name: peer.name }, "A node that was waiting for approval is gone");
  }
}
