import {
  backoffMs,
  Emitter,
  pick,
  type Random,
  type Service,
  SingleTimer,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import type { ConnectionGater } from "../gating/ports.ts";
import type { DiscoveredPeer, Discovery, NetworkEvent } from "../network.ts";
import { type JoinComponents, joinLoop } from "./join.ts";
import { adjacentMembers, connectionsToTrim, neighbours } from "./neighbours.ts";

interface Components extends JoinComponents {
  /** Which peers may be dialled at all, even if they announce themselves or are in the roster. */
  readonly gater: ConnectionGater;
  readonly discovery?: Discovery;
  readonly addressBook: AddressBook;
  /** Ids of the peers in the roster, whether dead or alive. */
  readonly members: () => readonly NodeId[];
  /** Calls back when `members` may have changed. */
  readonly observeMembers: (listener: () => void) => Unsubscribe;
  /** See `ConnectionUse`. Defaults to never. */
  readonly lastUsedMs?: (peer: NodeId) => number;
  /** Whether this peer is short of CPU time. Defaults to never. */
  readonly isBusy?: () => boolean;
}

interface Options {
  /** Where to find the mesh: multiaddrs, or hosts with or without port. */
  readonly join?: readonly string[];
}

/** A neighbour to which there is no connection. */
export interface MissingNeighbour {
  readonly peer: NodeId;
  /** Why the last dial failed; undefined until one has. */
  readonly reason: string | undefined;
}

const USUAL_PACE = { dialsAtATime: 8, timeoutMs: 3_000 };
/** Handshakes that share a starved CPU all time out, and their work is lost. */
const BUSY_PACE = { dialsAtATime: 1, timeoutMs: 10_000 };
/** Each peer that is off takes seconds to dial, which a smaller mesh need not put up with. */
const MAX_MEMBERS_AT_USUAL_PACE = 16;
/** How long to keep dialling a discovered peer that is not in the roster. */
const DISCOVERED_LIFETIME_MS = 60_000;
const MAX_DISCOVERED = 1_000;
/** Minimum interval between redials triggered by a peer's announcements. */
const REDISCOVERY_INTERVAL_MS = 2_000;
/** Limits for trimming connections to peers that are not neighbours. A page may watch the devices of all nodes. */
const TRIM_LIMITS = { maxConnections: 128, spareLifetimeMs: 60_000 };
/** A connection that lasts this long counts as stable. */
const STABLE_MS = 10_000;
const NEVER_FAILED: Redial = { failures: 0, dueMs: 0 };
/** Maximum number of substitutes for unreachable neighbours to dial at once. */
const MAX_STAND_INS = 4;
const MIN_PASS_DELAY_MS = 20;
const MAX_PASS_DELAY_MS = 2_000;

/** Retry state of a peer that should be connected but is not. */
interface Redial {
  /** Consecutive failed attempts. */
  readonly failures: number;
  /** When to dial next, monotonic ms. */
  readonly dueMs: number;
}

/** The peer with the higher id waits this long for the other to dial, so that simultaneous dials are rare. */
const TAKEOVER_DELAY_MS = 3_000;
/**
 * The wait between members that are adjacent on the ring. Until they are connected, another peer has to probe one, and
 * the lower id cannot dial a member whose address it has not received yet.
 */
const ADJACENT_TAKEOVER_DELAY_MS = 400;
/** Spreads out the dials when many peers lose the same peer. */
const FIRST_DELAY_SPREAD_MS = 200;
/** The maximum is low, so that a healed partition is noticed quickly. A dial on a LAN is cheap. */
const BACKOFF = { initialMs: 1_000, maximumMs: 10_000, jitterFraction: 0.2 } as const;

/**
 * Keeps this peer connected to its neighbours in the roster, to discovered peers and to the `--join` targets.
 * Dials only peers that the gater allows. libp2p itself never dials.
 */
export class Connector implements Service {
  readonly name = "connector";
  readonly #components: Components;
  readonly #self: NodeId;
  readonly #joins: readonly ((signal: AbortSignal) => Promise<void>)[];
  readonly #connected = new Map<NodeId, number>();
  readonly #redials = new Map<NodeId, Redial>();
  readonly #dialling = new Set<NodeId>();
  /** Why the last dial failed, for each peer that is still wanted. */
  readonly #dialErrors = new Map<NodeId, string>();
  /** Peers whose connections close soon after opening. */
  readonly #unstable = new Map<NodeId, Redial>();
  /** When each discovered peer was last seen. */
  readonly #discovered = new Map<NodeId, number>();
  /** The roster at the last pass; undefined if the gater has changed since. */
  #roster: readonly NodeId[] | undefined;
  /** The roster members that the gater allows. */
  #members: readonly NodeId[] = [];
  #memberSet: ReadonlySet<NodeId> = new Set();
  #neighbours: ReadonlySet<NodeId> = new Set();
  #adjacent: ReadonlySet<NodeId> = new Set();
  readonly #subscriptions = new Subscriptions();
  readonly #nextPass: SingleTimer;
  /** Every disconnection, and every change of the roster or the gater, leads to a pass. */
  readonly #passes: Emitter<void>;
  #running: AbortController | undefined;

  /** @throws MeshError INVALID_ARGUMENT for an invalid join target */
  constructor(components: Components, options: Options = {}) {
    this.#components = components;
    this.#self = components.network.self;
    this.#nextPass = new SingleTimer(components.clock, () => this.#pass());
    const isMember = (peer: NodeId) => components.gater.allows(peer) && components.members().includes(peer);
    this.#passes = new Emitter((error) =>
      components.logger.error({ error }, "Could not check a join target"),
    );
    const observe = (listener: () => void) => this.#passes.on(listener);
    this.#joins = (options.join ?? []).map((target) => joinLoop(components, target, { isMember, observe }));
  }

  async start(): Promise<void> {
    const { discovery, gater, logger, network, observeMembers } = this.#components;
    const running = new AbortController();
    this.#running = running;
    this.#subscriptions.add(
      network.observe((event) => this.#onNetworkEvent(event)),
      gater.observe(() => this.#onGaterChanged()),
      observeMembers(() => this.#passIn(0)),
    );
    if (discovery !== undefined) {
      this.#subscriptions.add(discovery.observe((peer) => this.#onDiscovered(peer)));
      discovery.announce(network.status().addresses);
    }
    const nowMs = this.#components.clock.monotonic();
    for (const { peer } of network.status().connections) this.#connected.set(peer, nowMs);
    for (const join of this.#joins) {
      join(running.signal).catch((error: unknown) => {
        if (!running.signal.aborted) logger.error({ error }, "Gave up joining the mesh");
      });
    }
    this.#passIn(0);
  }

  async stop(): Promise<void> {
    this.#running?.abort(new Error("stopped"));
    this.#running = undefined;
    this.#nextPass.cancel();
    this.#subscriptions.end();
    this.#connected.clear();
    this.#redials.clear();
    this.#dialErrors.clear();
    this.#discovered.clear();
    this.#roster = undefined;
  }

  /**
   * Whether a connection to a peer is needed: it is a neighbour, a substitute for one, or not yet a member.
   */
  isNeeded(peer: NodeId): boolean {
    if (this.#neighbours.has(peer) || !this.#memberSet.has(peer)) return true;
    const others = this.#connected.size - Number(this.#connected.has(peer));
    return others < this.#neighbours.size;
  }

  missingNeighbours(): MissingNeighbour[] {
    return [...this.#neighbours]
      .filter((peer) => !this.#connected.has(peer))
      .map((peer) => ({ peer, reason: this.#dialErrors.get(peer) }));
  }

  #onNetworkEvent(event: NetworkEvent): void {
    switch (event.kind) {
      case "connected":
        this.#connected.set(event.peer, this.#components.clock.monotonic());
        this.#redials.delete(event.peer);
        this.#dialErrors.delete(event.peer);
        // The connection may have to be trimmed.
        this.#nextPass.ensure(MAX_PASS_DELAY_MS);
        break;
      case "disconnected":
        this.#onDisconnected(event.peer);
        break;
      case "addresses-changed":
        this.#components.discovery?.announce(event.addresses);
        // Dials that failed from the former addresses may succeed now, so their backoff starts over.
        this.#redials.clear();
        this.#passIn(0);
        break;
    }
  }

  #onDisconnected(peer: NodeId): void {
    const nowMs = this.#components.clock.monotonic();
    const connectedMs = this.#connected.get(peer) ?? Number.NEGATIVE_INFINITY;
    this.#connected.delete(peer);
    if (nowMs - connectedMs >= STABLE_MS) this.#unstable.delete(peer);
    else {
      // The connection was closed soon after opening, so redialling at once would loop.
      const redial = nextRedial(this.#unstable.get(peer) ?? NEVER_FAILED, nowMs, this.#components.random);
      this.#unstable.set(peer, redial);
      this.#redials.set(peer, redial);
    }
    this.#passIn(0);
  }

  #onDiscovered({ peer, addresses }: DiscoveredPeer): void {
    if (peer === this.#self || !this.#components.gater.allows(peer)) return;
    const nowMs = this.#components.clock.monotonic();
    this.#components.addressBook.add(peer, addresses);
    const heardMs = this.#discovered.get(peer) ?? Number.NEGATIVE_INFINITY;
    if (nowMs - heardMs < REDISCOVERY_INTERVAL_MS) return;
    if (this.#discovered.size >= MAX_DISCOVERED && !this.#discovered.has(peer)) return;
    this.#discovered.set(peer, nowMs);
    if (this.#connected.has(peer) || !this.isNeeded(peer)) return;
    // The peer is up right now, so reset its backoff.
    this.#redials.delete(peer);
    this.#passIn(0);
  }

  /** Forgets the peers that the gater no longer allows. */
  #onGaterChanged(): void {
    const { addressBook, gater } = this.#components;
    this.#roster = undefined;
    for (const peer of [...this.#members, ...this.#discovered.keys(), ...this.#connected.keys()]) {
      if (gater.allows(peer)) continue;
      addressBook.remove(peer);
      this.#discovered.delete(peer);
      this.#redials.delete(peer);
      this.#unstable.delete(peer);
    }
    this.#passIn(0);
  }

  #passIn(delayMs: number): void {
    if (this.#running !== undefined) this.#nextPass.set(Math.max(delayMs, MIN_PASS_DELAY_MS));
  }

  /** Runs one pass: dials, trims connections and schedules the next pass if any work is left. */
  #pass(): void {
    const nowMs = this.#components.clock.monotonic();
    this.#readMembers();
    this.#schedule(nowMs);
    this.#dialDue(nowMs);
    this.#trim(nowMs);
    this.#passes.emit();
    if (this.#isSettled()) return;
    const nextMs = Math.min(
      ...[...this.#redials.values()].map(({ dueMs }) => dueMs),
      nowMs + MAX_PASS_DELAY_MS,
    );
    // A due dial without a free slot waits for another dial to finish, which triggers a pass.
    this.#passIn(nextMs > nowMs ? nextMs - nowMs : MAX_PASS_DELAY_MS);
  }

  /** Peers that have just announced themselves come first, so that the ones that are off do not hold them up. */
  #dialDue(nowMs: number): void {
    // A peer that has just started must reach the mesh quickly, because its outputs wait for that.
    const canWait = this.#members.length > MAX_MEMBERS_AT_USUAL_PACE && this.#connected.size > 0;
    const { dialsAtATime, timeoutMs } = canWait && this.#components.isBusy?.() ? BUSY_PACE : USUAL_PACE;
    const rank = (peer: NodeId, { failures }: Redial) => Number(failures > 0 || !this.#discovered.has(peer));
    const due = [...this.#redials]
      .filter(([peer, { dueMs }]) => dueMs <= nowMs && !this.#dialling.has(peer))
      .sort(([one, a], [other, b]) => rank(one, a) - rank(other, b) || a.dueMs - b.dueMs);
    const slots = Math.max(dialsAtATime - this.#dialling.size, 0);
    for (const [peer] of due.slice(0, slots)) void this.#dial(peer, timeoutMs);
  }

  /** Whether this peer is connected to exactly its neighbours, so that only an event can bring new work. */
  #isSettled(): boolean {
    if (this.#redials.size > 0 || this.#connected.size !== this.#neighbours.size) return false;
    return [...this.#neighbours].every((peer) => this.#connected.has(peer));
  }

  #readMembers(): void {
    const { gater } = this.#components;
    const roster = this.#components.members();
    const before = this.#roster;
    if (roster.length === before?.length && roster.every((peer, index) => peer === before[index])) return;
    this.#roster = [...roster];
    const members = roster.filter((peer) => gater.allows(peer));
    this.#members = members;
    this.#memberSet = new Set(members);
    this.#neighbours = neighbours(this.#self, members);
    this.#adjacent = adjacentMembers(this.#self, members);
  }

  /** Schedules a dial for each wanted peer that is not connected, and drops the other retry entries. */
  #schedule(nowMs: number): void {
    for (const [peer, heardMs] of this.#discovered) {
      if (nowMs - heardMs > DISCOVERED_LIFETIME_MS) this.#discovered.delete(peer);
    }
    // A discovered member needs no connection unless it is a neighbour.
    const strangers = [...this.#discovered.keys()].filter((peer) => !this.#memberSet.has(peer));
    const wanted = new Set([...this.#neighbours, ...strangers, ...this.#standIns()]);
    for (const peer of this.#redials.keys()) {
      if (!wanted.has(peer) || this.#connected.has(peer)) this.#redials.delete(peer);
    }
    for (const peer of this.#unstable.keys()) if (!wanted.has(peer)) this.#unstable.delete(peer);
    for (const peer of this.#dialErrors.keys()) if (!wanted.has(peer)) this.#dialErrors.delete(peer);
    for (const peer of wanted) {
      if (this.#connected.has(peer) || this.#redials.has(peer) || this.#dialling.has(peer)) continue;
      this.#redials.set(peer, this.#firstRedial(peer, nowMs));
    }
  }

  /** Schedules the first dial: immediately for the lower id, and a little later for the higher one. */
  #firstRedial(peer: NodeId, nowMs: number): Redial {
    const takeoverMs = this.#adjacent.has(peer) ? ADJACENT_TAKEOVER_DELAY_MS : TAKEOVER_DELAY_MS;
    const delayMs = this.#self < peer ? 0 : takeoverMs;
    return { failures: 0, dueMs: nowMs + delayMs + this.#components.random.next() * FIRST_DELAY_SPREAD_MS };
  }

  /**
   * Picks a few random extra members while there are fewer connections than neighbours. When most of a large
   * roster is switched off, the remaining peers may not be each other's neighbours.
   */
  #standIns(): NodeId[] {
    if (this.#connected.size >= this.#neighbours.size) return [];
    const isSpare = (peer: NodeId) =>
      peer !== this.#self && !this.#neighbours.has(peer) && !this.#connected.has(peer);
    const standIns = [...this.#redials.keys()].filter((peer) => this.#memberSet.has(peer) && isSpare(peer));
    const candidate = pick(this.#components.random, this.#members);
    if (candidate !== undefined && isSpare(candidate) && standIns.length < MAX_STAND_INS)
      standIns.push(candidate);
    return standIns;
  }

  async #dial(peer: NodeId, timeoutMs: number): Promise<void> {
    const { clock, logger, network, random } = this.#components;
    this.#dialling.add(peer);
    const result = await network.dial({ peer }, timeoutMs);
    this.#dialling.delete(peer);
    const redial = this.#redials.get(peer);
    if (result.outcome === "connected") this.#redials.delete(peer);
    else if (redial !== undefined) {
      if (redial.failures === 0) logger.info({ peer, ...result }, "Cannot reach a peer; retrying");
      this.#dialErrors.set(peer, result.reason ?? result.outcome);
      // A failed substitute is dropped, to make room for another.
      if (this.#neighbours.has(peer) || this.#discovered.has(peer)) {
        this.#redials.set(peer, nextRedial(redial, clock.monotonic(), random));
      } else this.#redials.delete(peer);
    }
    this.#passIn(0);
  }

  #trim(nowMs: number): void {
    const { lastUsedMs, logger, network } = this.#components;
    const connections = [...this.#connected].map(([peer, connectedMs]) => ({
      peer,
      usedMs: Math.max(connectedMs, lastUsedMs?.(peer) ?? connectedMs),
    }));
    for (const peer of connectionsToTrim(connections, this.#neighbours, TRIM_LIMITS, nowMs)) {
      logger.debug({ peer }, "Closing a connection that is not needed");
      // Treat it as closed now, so that the next pass does not close it again.
      this.#connected.delete(peer);
      this.#discovered.delete(peer);
      network
        .disconnect(peer)
        .catch((error: unknown) => logger.debug({ peer, error }, "Could not close a connection"));
    }
  }
}

/** Backs off after another failure. */
function nextRedial(redial: Redial, nowMs: number, random: Random): Redial {
  const failures = redial.failures + 1;
  return { failures, dueMs: nowMs + backoffMs(failures, BACKOFF, random) };
}
