import { jitter, type Random } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Member } from "./member.ts";
import { isPresent, type MemberTable } from "./member-table.ts";
import { ProbeOrder } from "./probe-order.ts";
import type { RemoteMembers } from "./remote-members.ts";
import { TIMING } from "./timing.ts";

/** While all is calm, a random neighbour is probed this often, which exercises the links outside the ring. */
const CALM_NEIGHBOUR_INTERVAL_MS = 5_000;
/**
 * Probing an unconnected member costs a handshake and the initial exchanges, and a silent member is noticed
 * by its connected peers anyway. So such probes are normally rare. They become frequent while members are
 * failing, because a member's neighbours may have failed with it, and after a short partition both sides have
 * open connections to members that they believe dead. The alarm therefore lasts longer than a silent
 * connection stays open.
 */
const STRANGER_INTERVAL_MS = 20_000;
const STRANGER_INTERVAL_IN_ALARM_MS = 800;
const ALARM_MS = 30_000;
/** In a large mesh, these probes rarely dial a member that is no neighbour. They all may once this share of the members has failed. */
const MASS_FAILURE_SHARE = 0.2;
const ANY_STRANGER_INTERVAL_MS = 300_000;
/** How long a request to be watched lasts. A member repeats it on every turn, so a few may be lost. */
const WATCH_MS = 2_000;
/** Bounds the extra probes of a peer through which many members join at once. */
const WATCHED_PER_TURN = 4;

interface Components {
  readonly random: Random;
  readonly table: MemberTable;
  readonly remote: Pick<RemoteMembers, "has">;
  /** Whether a member has missed a probe, and helpers are looking for it. */
  readonly isOverdue: (id: NodeId) => boolean;
  /** Whether this peer should be connected to a member. */
  readonly isNeeded: (id: NodeId) => boolean;
  /** Whether a member is suspect. */
  readonly isUrgent: () => boolean;
  /** Whether updates are waiting to be spread. */
  readonly hasNews: () => boolean;
  /** See `Lateness`. */
  readonly latenessMs: (nowMs: number) => number;
}

/**
 * Decides which members to probe, and when.
 *
 * Each peer probes its successor on the ring of ids at a steady pace. So every member is probed once per
 * interval, whereas random probes at the same rate would leave gaps several times as long. While something is
 * urgent, the peer also probes random neighbours in quick succession, as in SWIM. Other news, such as a join, adds only one
 * neighbour to each turn. While answers are late, turns are at least that far apart, and no probe opens a connection.
 *
 * A member that is not connected to its predecessor, such as one that has just joined, asks its successor to
 * watch it instead.
 *
 * Each site has a ring of its own as well, so that a failure is noticed at the speed of its LAN.
 */
export class ProbeSchedule {
  readonly #components: Components;
  readonly #self: NodeId;
  readonly #neighbours: ProbeOrder;
  readonly #strangers: ProbeOrder;
  /** The members that are probed along with the successor, and until when. */
  readonly #watchedUntilMs = new Map<NodeId, number>();
  #successorDueAtMs = 0;
  #remoteDueAtMs = 0;
  /** The earliest time for the next quick probe. */
  #quickDueAtMs = 0;
  #neighbourProbedAtMs: number;
  #strangerProbedAtMs: number;
  #anyStrangerProbedAtMs: number;
  #alarmEndsMs = -Infinity;
  /** The members that have caused the current alarm. */
  readonly #failed = new Set<NodeId>();

  constructor(components: Components, self: NodeId, nowMs: number) {
    this.#components = components;
    this.#self = self;
    this.#neighbours = new ProbeOrder(components.random);
    this.#strangers = new ProbeOrder(components.random);
    this.#neighbourProbedAtMs = nowMs;
    this.#strangerProbedAtMs = nowMs;
    this.#anyStrangerProbedAtMs = nowMs;
    this.restart(nowMs);
  }

  /** The time of the next turn. Rare probes wait for one, so that they cause no wake-up of their own. */
  dueAtMs(nowMs: number): number {
    if (!this.#isUrgent()) return this.#successorDueAtMs;
    return Math.min(this.#successorDueAtMs, Math.max(this.#quickDueAtMs, nowMs));
  }

  /**
   * Takes a turn.
   *
   * @param quickIntervalMs the time between turns while something is urgent
   * @returns the members to probe now
   */
  take(quickIntervalMs: number, nowMs: number): Set<NodeId> {
    const targets = new Set<NodeId>();
    const add = (id: NodeId | undefined) => id !== undefined && targets.add(id);
    const latenessMs = this.#components.latenessMs(nowMs);
    if (nowMs >= this.#successorDueAtMs) {
      this.#successorDueAtMs = nowMs + Math.max(TIMING.successorIntervalMs, latenessMs);
      for (const id of this.#ringTargets(nowMs)) add(id);
      for (const id of this.#nextWatched(nowMs)) add(id);
    }
    const isQuickTurn = (this.#isUrgent() || this.#components.hasNews()) && nowMs >= this.#quickDueAtMs;
    if (isQuickTurn || nowMs - this.#neighbourProbedAtMs >= CALM_NEIGHBOUR_INTERVAL_MS) {
      this.#quickDueAtMs =
        nowMs + jitter(this.#components.random, Math.max(quickIntervalMs, latenessMs), 0.1);
      this.#neighbourProbedAtMs = nowMs;
      add(this.#nextNeighbour());
    }
    if (latenessMs === 0) add(this.#dueStranger(nowMs));
    return targets;
  }

  /** Starts at a random phase, because peers that started or stalled together must not probe in lockstep. */
  restart(nowMs: number): void {
    const phase = this.#components.random.next();
    this.#successorDueAtMs = nowMs + TIMING.successorIntervalMs * phase;
    this.#quickDueAtMs = nowMs + TIMING.probeIntervalMs * phase;
  }

  /** Call before a member counts as overdue. If it is the successor, nobody watches the next one any more. */
  missed(id: NodeId, nowMs: number): void {
    if (id === this.#successor() || id === this.#localSuccessor()) this.#successorDueAtMs = nowMs;
  }

  /** Probes unconnected members more often for a while, because one failure suggests others. */
  alarm(id: NodeId, nowMs: number): void {
    if (nowMs >= this.#alarmEndsMs) this.#failed.clear();
    this.#failed.add(id);
    this.#alarmEndsMs = nowMs + ALARM_MS;
  }

  connected(peer: NodeId): void {
    this.#neighbours.add(peer);
  }

  /** Probes a connected member as often as the successor, for a short time. */
  watch(id: NodeId, nowMs: number): void {
    this.#watchedUntilMs.set(id, nowMs + WATCH_MS);
  }

  /** Whether to ask this member to watch this peer, because the predecessor cannot. */
  needsWatchFrom(id: NodeId): boolean {
    return id === this.#successor() && this.#predecessor()?.connected === false;
  }

  /** Picks up to `count` random neighbours, without using up their turns. */
  sample(count: number, eligible: (id: NodeId) => boolean = () => true): NodeId[] {
    return this.#neighbours.sample(count, (id) => this.#isNeighbour(id) && eligible(id));
  }

  #isUrgent(): boolean {
    const { isUrgent, table } = this.#components;
    return table.connected.size > 0 && isUrgent();
  }

  #ringTargets(nowMs: number): (NodeId | undefined)[] {
    const successor = this.#successor();
    if (successor === undefined) return [this.#nextNeighbour() ?? this.#nextStranger()];
    if (!this.#components.remote.has(successor)) return [successor];
    if (nowMs < this.#remoteDueAtMs) return [this.#localSuccessor()];
    this.#remoteDueAtMs = nowMs + TIMING.remoteIntervalMs;
    return [this.#localSuccessor(), successor];
  }

  #localSuccessor(): NodeId | undefined {
    return this.#successor((id) => !this.#components.remote.has(id));
  }

  /** The responsive neighbour with the next higher id, wrapping around. */
  #successor(isEligible: (id: NodeId) => boolean = () => true): NodeId | undefined {
    let next: NodeId | undefined;
    let lowest: NodeId | undefined;
    for (const id of this.#components.table.connected) {
      if (!this.#isResponsive(id) || !isEligible(id)) continue;
      if (id > this.#self && (next === undefined || id < next)) next = id;
      if (lowest === undefined || id < lowest) lowest = id;
    }
    return next ?? lowest;
  }

  /** The live member with the next lower id, wrapping around. It need not be connected. */
  #predecessor(): Member | undefined {
    let previous: Member | undefined;
    let highest: Member | undefined;
    for (const member of this.#components.table.all.values()) {
      if (member.state !== "alive") continue;
      if (member.id < this.#self && (previous === undefined || member.id > previous.id)) previous = member;
      if (highest === undefined || member.id > highest.id) highest = member;
    }
    return previous ?? highest;
  }

  #isResponsive(id: NodeId): boolean {
    const { isOverdue, table } = this.#components;
    const member = table.get(id);
    return member?.state === "alive" && member.connected && !isOverdue(id);
  }

  /** The watched members that have been silent for longest. Drops expired requests. */
  #nextWatched(nowMs: number): NodeId[] {
    for (const [id, untilMs] of this.#watchedUntilMs) if (nowMs >= untilMs) this.#watchedUntilMs.delete(id);
    const heardAtMs = (id: NodeId) => this.#components.table.get(id)?.lastHeardMs ?? 0;
    return [...this.#watchedUntilMs.keys()]
      .filter((id) => this.#isResponsive(id))
      .sort((a, b) => heardAtMs(a) - heardAtMs(b))
      .slice(0, WATCHED_PER_TURN);
  }

  #nextNeighbour(): NodeId | undefined {
    return this.#neighbours.take(
      () => this.#components.table.connected,
      (id) => this.#isNeighbour(id),
    );
  }

  #dueStranger(nowMs: number): NodeId | undefined {
    const isAlarmed = nowMs < this.#alarmEndsMs;
    const intervalMs = isAlarmed ? STRANGER_INTERVAL_IN_ALARM_MS : STRANGER_INTERVAL_MS;
    if (nowMs - this.#strangerProbedAtMs < intervalMs) return undefined;
    this.#strangerProbedAtMs = nowMs;
    const { isNeeded, table } = this.#components;
    const isMassFailure = isAlarmed && this.#isMassFailure();
    if (!isMassFailure && nowMs - this.#anyStrangerProbedAtMs < ANY_STRANGER_INTERVAL_MS) {
      return this.#nextStranger((id) => table.connected.has(id) || isNeeded(id));
    }
    this.#anyStrangerProbedAtMs = nowMs;
    return this.#nextStranger();
  }

  /** Refuted suspicions do not count. They mean overload, which the dials of all peers would keep up for ever. */
  #isMassFailure(): boolean {
    const { table } = this.#components;
    for (const id of this.#failed) if (table.get(id)?.state === "alive") this.#failed.delete(id);
    return this.#failed.size >= table.all.size * MASS_FAILURE_SHARE;
  }

  #nextStranger(isEligible: (id: NodeId) => boolean = () => true): NodeId | undefined {
    return this.#strangers.take(
      () => this.#components.table.all.keys(),
      (id) => this.#isStranger(id) && isEligible(id),
    );
  }

  /** A member that can be probed without connecting first. */
  #isNeighbour(id: NodeId): boolean {
    const { table } = this.#components;
    const state = table.get(id)?.state;
    return table.connected.has(id) && (state === "unknown" || isPresent(state));
  }

  /** An unconnected member, or a connected one that is believed dead and may have come back unnoticed. */
  #isStranger(id: NodeId): boolean {
    const { table } = this.#components;
    return table.connected.has(id) ? table.get(id)?.state === "dead" : table.isPresent(id);
  }
}
