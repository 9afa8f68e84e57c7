import { jitter, type Random } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type MemberUpdate, supersedes } from "./member.ts";
import { isPresent, type MemberTable } from "./member-table.ts";
import { ProbeOrder } from "./probe-order.ts";
import type { SwimEffect } from "./swim-types.ts";
import { directTimeoutMs, LocalHealth, probeIntervalMs, RoundTrip, TIMING } from "./timing.ts";

/** How many helpers are asked (SWIM's k). */
const HELPERS = 3;
/** The share of the timeout that helpers get, so that their nack arrives before the requester gives up. */
const HELPER_SHARE = 0.7;
/**
 * One in this many probes goes to an unconnected member. That costs a handshake and the initial exchanges,
 * and a silent member is noticed by its connected peers anyway. So such probes are normally rare: each member
 * receives one every 5 s on average. They become frequent while members are failing, because a member's
 * neighbours may have failed with it, and after a short partition both sides have open connections to members
 * that they believe dead. The alarm therefore lasts longer than a silent connection stays open.
 */
const STRANGER_EVERY = 50;
const STRANGER_EVERY_IN_ALARM = 8;
const ALARM_MS = 30_000;
/** Maximum number of accused members challenged per turn. The rest wait for the next one. */
const CHALLENGES_PER_TURN = 10;
/** Minimum interval between challenges to the same member. */
const CHALLENGE_INTERVAL_MS = 300;

/** `turn`: a regular probe. `check`: a probe of a suspect, to confirm the suspicion or let it refute. */
type ProbePurpose = "turn" | "check";

interface Probe {
  readonly number: number;
  readonly target: NodeId;
  readonly purpose: ProbePurpose;
  readonly sentAtMs: number;
  /**
   * Set once the direct probe has timed out: how many helpers were asked, and which have not answered yet.
   */
  helpers?: { readonly asked: number; readonly waiting: Set<NodeId> } | undefined;
  /** When the current stage times out. */
  dueAtMs: number;
}

interface Components {
  readonly random: Random;
  readonly table: MemberTable;
  readonly emit: (effect: SwimEffect) => void;
  /** The updates to piggyback on a message to this recipient. */
  readonly updatesFor: (recipient: NodeId) => MemberUpdate[];
  readonly onSilence: (target: NodeId, sinceMs: number, nowMs: number) => void;
}

/** Decides which member to probe when, how long to wait, and whether to trust the outcome. */
export class Prober {
  readonly #components: Components;
  /** Outstanding probes by number. There are few at a time, since each ends within about a second. */
  readonly #probes = new Map<number, Probe>();
  readonly #neighbours: ProbeOrder;
  readonly #strangers: ProbeOrder;
  readonly health = new LocalHealth();
  readonly #roundTrip = new RoundTrip();
  /** Members to challenge, with the accusation to send. */
  readonly #accused = new Map<NodeId, MemberUpdate | undefined>();
  readonly #challengedAtMs = new Map<NodeId, number>();
  #lastNumber = 0;
  #turns = 0;
  #alarmEndsMs = -Infinity;
  #turnAtMs: number;

  constructor(components: Components, nowMs: number) {
    this.#components = components;
    this.#neighbours = new ProbeOrder(components.random);
    this.#strangers = new ProbeOrder(components.random);
    // Peers that started together must not probe in lockstep.
    this.#turnAtMs = nowMs + TIMING.probeIntervalMs * components.random.next();
  }

  get roundTripBoundMs(): number {
    return this.#roundTrip.boundMs;
  }

  get nextDueAtMs(): number {
    let next = this.#turnAtMs;
    for (const { dueAtMs } of this.#probes.values()) next = Math.min(next, dueAtMs);
    return next;
  }

  doWhatIsDue(nowMs: number): void {
    // Collect first, because handling one probe may send others.
    const due: Probe[] = [];
    for (const probe of this.#probes.values()) if (probe.dueAtMs <= nowMs) due.push(probe);
    for (const probe of due) this.#overdue(probe, nowMs);
    if (nowMs < this.#turnAtMs) return;
    const { smoothedMs } = this.#roundTrip;
    const intervalMs = probeIntervalMs(smoothedMs, this.health.multiplier);
    this.#turnAtMs = nowMs + jitter(this.#components.random, intervalMs, 0.1);
    const target = this.#nextTarget(nowMs);
    if (target !== undefined) this.send(target, "turn", nowMs);
    this.#challengeSome(nowMs);
  }

  send(target: NodeId, purpose: ProbePurpose, nowMs: number): void {
    const connectMs = this.#components.table.connected.has(target) ? 0 : TIMING.dialTimeoutMs;
    const answerMs = directTimeoutMs(this.#roundTrip.boundMs, this.health.multiplier);
    const number = ++this.#lastNumber;
    const dueAtMs = nowMs + connectMs + answerMs;
    this.#probes.set(number, { number, target, purpose, sentAtMs: nowMs, dueAtMs });
    const news = this.#components.updatesFor(target);
    const updates = withAccusation(news, this.#accused.get(target));
    this.#accused.delete(target);
    this.#components.emit({ kind: "probe", probe: number, target, updates });
  }

  /** Queues a probe that shows a member an accusation, or this peer's view of it. */
  challenge(id: NodeId, accusation: MemberUpdate | undefined, nowMs: number): void {
    this.#accused.set(id, accusation ?? this.#accused.get(id));
    if (accusation === undefined) this.#challengeOne(id, nowMs);
  }

  /** @returns a peer to exchange views with */
  pickNeighbour(): NodeId | undefined {
    return this.#neighbours.sample(1, (id) => this.#isNeighbour(id))[0];
  }

  connected(peer: NodeId): void {
    this.#neighbours.add(peer);
  }

  /**
   * Probes unconnected members more often for a while, because one failure suggests others that went
   * unnoticed.
   */
  alarm(nowMs: number): void {
    this.#alarmEndsMs = nowMs + ALARM_MS;
  }

  /** Any sign of life completes all outstanding probes of that member. */
  heard(id: NodeId): void {
    for (const probe of this.#probes.values()) {
      if (probe.target !== id) continue;
      this.#probes.delete(probe.number);
      if (probe.purpose === "turn" && probe.helpers === undefined) this.health.adjust(-1);
    }
  }

  /** Records the response to a probe. Call before `heard`. */
  answered(number: number, nowMs: number): void {
    const probe = this.#probes.get(number);
    // Sample only connected targets, because connection setup is not part of the round trip.
    if (probe !== undefined && this.#components.table.connected.has(probe.target)) {
      this.#roundTrip.add(nowMs - probe.sentAtMs);
    }
  }

  unsendable(number: number, nowMs: number): void {
    const probe = this.#probes.get(number);
    if (probe !== undefined && probe.helpers === undefined) this.#overdue(probe, nowMs);
  }

  /** @returns the probe's target, if the probe is still outstanding */
  helped(number: number, helper: NodeId): NodeId | undefined {
    const probe = this.#probes.get(number);
    probe?.helpers?.waiting.delete(helper);
    return probe?.target;
  }

  /** Discards the outstanding probes after this process stalled, because their timing is meaningless. */
  excuse(nowMs: number): void {
    this.#probes.clear();
    this.health.adjust(1);
    this.#turnAtMs = nowMs + TIMING.probeIntervalMs * this.#components.random.next();
  }

  /** Postpones all probe timeouts until this time. */
  adjourn(untilMs: number): void {
    for (const probe of this.#probes.values()) probe.dueAtMs = Math.max(probe.dueAtMs, untilMs);
  }

  drop(id: NodeId): void {
    for (const { number, target } of this.#probes.values()) if (target === id) this.#probes.delete(number);
    this.#accused.delete(id);
    this.#challengedAtMs.delete(id);
  }

  #nextTarget(nowMs: number): NodeId | undefined {
    const { table } = this.#components;
    const neighbour = () =>
      this.#neighbours.take(
        () => table.connected,
        (id) => this.#isNeighbour(id),
      );
    const stranger = () =>
      this.#strangers.take(
        () => table.all.keys(),
        (id) => this.#isStranger(id),
      );
    const every = nowMs < this.#alarmEndsMs ? STRANGER_EVERY_IN_ALARM : STRANGER_EVERY;
    const strangerFirst = ++this.#turns % every === 0;
    return strangerFirst ? (stranger() ?? neighbour()) : (neighbour() ?? stranger());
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

  #challengeSome(nowMs: number): void {
    let challenges = 0;
    for (const id of this.#accused.keys()) {
      if (++challenges > CHALLENGES_PER_TURN) break;
      this.#challengeOne(id, nowMs);
    }
    for (const [id, atMs] of this.#challengedAtMs) {
      if (nowMs - atMs >= CHALLENGE_INTERVAL_MS) this.#challengedAtMs.delete(id);
    }
  }

  #challengeOne(id: NodeId, nowMs: number): void {
    if (this.#challengedAtMs.has(id)) return;
    this.#challengedAtMs.set(id, nowMs);
    this.send(id, "check", nowMs);
  }

  #overdue(probe: Probe, nowMs: number): void {
    if (probe.purpose === "turn" && probe.helpers === undefined) {
      this.#askHelpers(probe, nowMs);
      return;
    }
    this.#probes.delete(probe.number);
    if (probe.helpers !== undefined) {
      // Silent helpers point to a problem with this peer rather than the target (Lifeguard's missed nacks).
      const { asked, waiting } = probe.helpers;
      this.health.adjust(asked === 0 ? 1 : waiting.size);
    }
    this.#components.onSilence(probe.target, probe.sentAtMs, nowMs);
  }

  #askHelpers(probe: Probe, nowMs: number): void {
    const timeoutMs = TIMING.indirectTimeoutMs * this.health.multiplier;
    const { table } = this.#components;
    const helpers = this.#neighbours.sample(
      HELPERS,
      (id) => id !== probe.target && table.connected.has(id) && table.get(id)?.state === "alive",
    );
    probe.helpers = { asked: helpers.length, waiting: new Set(helpers) };
    probe.dueAtMs = nowMs + timeoutMs;
    if (helpers.length === 0) return;
    this.#components.emit({
      kind: "ask-helpers",
      probe: probe.number,
      target: probe.target,
      helpers,
      timeoutMs: timeoutMs * HELPER_SHARE,
    });
  }
}

/** Prepends the accusation unless an existing update outranks it. A message has one update per member. */
function withAccusation(news: MemberUpdate[], accusation: MemberUpdate | undefined): MemberUpdate[] {
  if (accusation === undefined) return news;
  const believed = news.find(({ id }) => id === accusation.id);
  if (believed !== undefined && !supersedes(accusation, believed)) return news;
  return [accusation, ...news.filter((update) => update !== believed)];
}
