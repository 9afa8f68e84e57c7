import {
  type Clock,
  Emitter,
  type Logger,
  limitedLogger,
  RateLimiter,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Mdns } from "./mdns.ts";
import { TTL_SECONDS } from "./mdns-records.ts";
import type { MdnsTalk, MdnsTopic, Telling } from "./mdns-topic.ts";
import { MAX_ADDRESSES } from "./peer-records.ts";
import {
  PENDING_SERVICE,
  type PendingChange,
  type PendingDiscovery,
  type PendingPeer,
  pendingPeerOf,
} from "./pending.ts";

/** Beyond this many, new peers are not taken in, so that a flood does not drive out those that are there. */
export const MAX_PENDING = 256;
/** A goodbye counts after this, unless it is contradicted (RFC 6762 section 10.1). */
const GOODBYE_MS = 1_000;
/** Changes of one peer are told no more often than this. */
const CHANGE_INTERVAL_MS = 1_000;

interface Entry {
  peer: PendingPeer;
  /** When each address stops to hold, the one heard longest ago first. */
  readonly addresses: Map<string, number>;
  expiresMs: number;
  toldMs: number;
  /** Exists while something is to be told that was not yet. */
  isChanged: boolean;
}

/**
 * The unclaimed peers that are there, and what is to be told of them. Times are monotonic, in ms.
 *
 * One that speaks on several interfaces tells different addresses on each: they add up.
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
   * Takes in what a peer said of itself.
   *
   * @param ttlSeconds for how long that holds, no longer than the usual time though
   * @returns false when there is no room for it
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

  /** A peer said that it is no more. */
  goodbye(id: NodeId, nowMs: number): void {
    const entry = this.#entries.get(id);
    if (entry !== undefined) entry.expiresMs = Math.min(entry.expiresMs, nowMs + GOODBYE_MS);
  }

  /** What is to be told by now; it counts as told. */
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

  /** When `changes` has something to say; Infinity while there is nobody. */
  get nextDueMs(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const { expiresMs, isChanged, toldMs } of this.#entries.values()) {
      nextMs = Math.min(nextMs, expiresMs, isChanged ? toldMs + CHANGE_INTERVAL_MS : nextMs);
    }
    return nextMs;
  }
}

/** @returns the addresses that hold now; those that were heard of longest ago go when there are too many */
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

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Has to be started, and stopped after this. */
  readonly mdns: Mdns;
}

interface Options {
  /** This peer was pending once itself. */
  readonly self: NodeId;
}

/** Asked twice in the time for which an announcement holds, so that one lost packet loses nobody. */
const LONGEST_QUESTION_INTERVAL_MS = 45_000;
const LOG_PERIOD_MS = 60_000;
/** Anybody can make up unclaimed peers; a room of real ones that are switched on together is told of in full. */
const LOG_RATE = { perSecond: 1, burst: 40, maxSenders: 1 } as const;

/** Looks for unclaimed peers, and for nothing else. */
class PendingBrowser implements PendingDiscovery, Service, MdnsTopic {
  readonly name = "pending-discovery";
  readonly longestQuestionIntervalMs = LONGEST_QUESTION_INTERVAL_MS;
  readonly #components: Components;
  readonly #self: NodeId;
  readonly #events: Emitter<PendingChange>;
  readonly #limitedLogger: Logger;
  readonly #rate = new RateLimiter(LOG_RATE);
  readonly #table = new PendingTable();
  #talk: MdnsTalk | undefined;
  #timer: Timer | undefined;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#self = options.self;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    this.#events = new Emitter((error) =>
      components.logger.error({ error }, "A listener to pending peers failed"),
    );
  }

  async start(): Promise<void> {
    this.#talk = this.#components.mdns.speak(this);
    this.#tell();
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    await this.#talk?.end();
    this.#talk = undefined;
  }

  observe(listener: (change: PendingChange) => void): Unsubscribe {
    return this.#events.on(listener);
  }

  pending(): readonly PendingPeer[] {
    return this.#table.all();
  }

  browsed(): readonly string[] {
    return [PENDING_SERVICE];
  }

  knownCount(): number {
    return this.#table.size;
  }

  /** Nobody else tells of them, and few answer. */
  asksSecond(): boolean {
    return true;
  }

  heard(telling: Telling): void {
    const { clock } = this.#components;
    const peer = pendingPeerOf(telling);
    if (this.#talk === undefined || peer === undefined || peer.peer === this.#self) return;
    const nowMs = clock.monotonic();
    if (telling.ttlSeconds === 0) this.#table.goodbye(peer.peer, nowMs);
    else if (!this.#table.heard(peer, telling.ttlSeconds, nowMs)) {
      this.#limitedLogger.warn(
        peer,
        `Left out an unclaimed peer: ${MAX_PENDING} are known already, which somebody may have made up`,
      );
    }
    this.#tell();
  }

  /** Tells what is due, and looks again when more is. */
  #tell(): void {
    const { clock } = this.#components;
    for (const change of this.#table.changes(clock.monotonic())) {
      this.#log(change);
      this.#events.emit(change);
    }
    this.#timer?.cancel();
    const dueMs = this.#table.nextDueMs;
    if (this.#talk === undefined || dueMs === Number.POSITIVE_INFINITY) return;
    this.#timer = clock.setTimer(() => this.#tell(), Math.max(0, dueMs - clock.monotonic()));
  }

  #log({ kind, peer }: PendingChange): void {
    const { clock, logger } = this.#components;
    if (this.#rate.take("", clock.monotonic()) > 0) return;
    if (kind === "found") logger.info(peer, "Found a node on the local network that waits for approval");
    else logger.info({ peer: peer.peer, name: peer.name }, "A node that waited for approval is gone");
  }
}

/** Finds the unclaimed peers on the local network, for a member to show and to admit. */
export function pendingDiscovery(components: Components, options: Options): PendingDiscovery & Service {
  return new PendingBrowser(components, options);
}
