import type { Random } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type MemberUpdate, supersedes } from "./member.ts";
import type { MemberTable } from "./member-table.ts";
import { MAX_HELPER_TIMEOUT_MS } from "./messages.ts";
import { ProbeSchedule } from "./probe-schedule.ts";
import type { RemoteMembers } from "./remote-members.ts";
import type { SwimEffect } from "./swim-types.ts";
import { directTimeoutMs, LocalHealth, probeIntervalMs, RoundTrip, TIMING } from "./timing.ts";

/** How many helpers are asked (SWIM's k). */
const HELPERS = 3;
/** The share of the timeout that helpers get, so that their nack arrives before the requester gives up. */
const HELPER_SHARE = 0.7;
/** Maximum number of accused members challenged per turn. The rest wait for the next one. */
const CHALLENGES_PER_TURN = 10;
/** Minimum interval between challenges to the same member. */
const CHALLENGE_INTERVAL_MS = 300;
/** Stretches regular probes in a congested mesh. Local health does not, because most probes still succeed. */
const BACKOFF_MULTIPLIER = 6;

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
  readonly remote: RemoteMembers;
  readonly hasAddress: (id: NodeId) => boolean;
  readonly emit: (effect: SwimEffect) => void;
  /** The updates to piggyback on a message to this recipient. */
  readonly updatesFor: (recipient: NodeId) => MemberUpdate[];
  readonly onSilence: (target: NodeId, sinceMs: number, nowMs: number) => void;
  /** Whether this peer should be connected to a member. */
  readonly isNeeded: (id: NodeId) => boolean;
  /** Whether a member is suspect. */
  readonly isUrgent: () => boolean;
  /** Whether updates are waiting to be spread. */
  readonly hasNews: () => boolean;
  /** See `Lateness`. */
  readonly latenessMs: (nowMs: number) => number;
}

/** Sends probes, and decides how long to wait and whether to trust the outcome. */
export class Prober {
  readonly #components: Components;
  /** Outstanding probes by number. There are few at a time, since each ends within seconds. */
  readonly #probes = new Map<number, Probe>();
  readonly schedule: ProbeSchedule;
  readonly health = new LocalHealth();
  readonly #roundTrip = new RoundTrip();
  /** Members to challenge, with the accusation to send. */
  readonly #accused = new Map<NodeId, MemberUpdate | undefined>();
  readonly #challengedAtMs = new Map<NodeId, number>();
  #lastNumber = 0;
  readonly #deferredChecks = new Set<NodeId>();
  isBackingOff = false;
  /** While set, checks wait for `runDueTimers`, because the refutation may be among the unread messages. */
  isDeferringChecks = false;

  constructor(components: Components, self: NodeId, nowMs: number) {
    this.#components = components;
    const isUrgent = () => this.#accused.size > 0 || components.isUrgent();
    const isOverdue = (id: NodeId) => this.#isOverdue(id);
    this.schedule = new ProbeSchedule({ ...components, isUrgent, isOverdue }, self, nowMs);
  }

  get roundTripBoundMs(): number {
    return this.#roundTrip.boundMs;
  }

  nextDueAtMs(nowMs: number): number {
    let next = this.schedule.dueAtMs(nowMs);
    for (const { dueAtMs } of this.#probes.values()) next = Math.min(next, dueAtMs);
    return next;
  }

  runDueTimers(nowMs: number): void {
    this.#sendDeferredChecks(nowMs);
    // Collect first, because handling one probe may send others.
    const due: Probe[] = [];
    for (const probe of this.#probes.values()) if (probe.dueAtMs <= nowMs) due.push(probe);
    for (const probe of due) this.#overdue(probe, nowMs);
    if (nowMs < this.schedule.dueAtMs(nowMs)) return;
    const intervalMs = probeIntervalMs(this.#roundTrip.smoothedMs, this.#multiplier("turn"));
    for (const target of this.schedule.take(intervalMs, nowMs)) this.send(target, "turn", nowMs);
    this.#challengeSome(nowMs);
  }

  send(target: NodeId, purpose: ProbePurpose, nowMs: number): void {
    if (purpose === "check" && this.isDeferringChecks) {
      this.#deferredChecks.add(target);
      return;
    }
    const accusation = this.#accused.get(target);
    this.#accused.delete(target);
    if (this.#isAwaitingAddress(target, nowMs)) return;
    const { remote, table } = this.#components;
    const connectMs = table.connected.has(target) ? 0 : TIMING.dialTimeoutMs;
    const answerMs = remote.has(target)
      ? remote.timeoutMs(target)
      : directTimeoutMs(this.#roundTrip.boundMs, this.#multiplier(purpose));
    const number = ++this.#lastNumber;
    const dueAtMs = nowMs + connectMs + answerMs + (purpose === "turn" ? this.#lateMarginMs(nowMs) : 0);
    this.#probes.set(number, { number, target, purpose, sentAtMs: nowMs, dueAtMs });
    const updates = withAccusation(this.#components.updatesFor(target), accusation);
    const watch = this.schedule.needsWatchFrom(target);
    this.#components.emit({ kind: "probe", probe: number, target, updates, watch });
  }

  /** Queues a probe that shows a member an accusation, or this peer's view of it. */
  challenge(id: NodeId, accusation: MemberUpdate | undefined, nowMs: number): void {
    this.#accused.set(id, accusation ?? this.#accused.get(id));
    if (accusation === undefined) this.#challengeOne(id, nowMs);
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
    const { remote, table } = this.#components;
    // Connection setup is not part of the round trip, and the link to another site says nothing about this one.
    if (probe !== undefined && table.connected.has(probe.target) && !remote.has(probe.target)) {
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

  /** Discards the outstanding probes after this process stalled, because their timing is meaningless. Checks are repeated. */
  discountStall(nowMs: number): void {
    for (const { purpose, target } of this.#probes.values()) {
      if (purpose === "check") this.#deferredChecks.add(target);
    }
    this.#probes.clear();
    this.health.adjust(1);
    this.schedule.restart(nowMs);
  }

  /** Postpones all probe timeouts until this time. */
  postpone(untilMs: number): void {
    for (const probe of this.#probes.values()) probe.dueAtMs = Math.max(probe.dueAtMs, untilMs);
  }

  drop(id: NodeId): void {
    for (const { number, target } of this.#probes.values()) if (target === id) this.#probes.delete(number);
    this.#accused.delete(id);
    this.#challengedAtMs.delete(id);
  }

  /**
   * News of a member can arrive long before its address. A probe would then fail without leaving this peer, and get a
   * healthy member accused. The wait is limited, because all peers that have the address may be gone.
   */
  #isAwaitingAddress(id: NodeId, nowMs: number): boolean {
    const { hasAddress, table } = this.#components;
    if (table.connected.has(id) || hasAddress(id)) return false;
    return nowMs - (table.get(id)?.lastHeardMs ?? -Infinity) < TIMING.addressGraceMs;
  }

  #lateMarginMs(nowMs: number): number {
    return TIMING.lateAnswerFactor * this.#components.latenessMs(nowMs);
  }

  /** Checks never back off: idle peers must learn that a suspect is busy before they reach a verdict. */
  #multiplier(purpose: ProbePurpose): number {
    return Math.max(this.health.multiplier, this.isBackingOff && purpose === "turn" ? BACKOFF_MULTIPLIER : 1);
  }

  #sendDeferredChecks(nowMs: number): void {
    for (const id of this.#deferredChecks) {
      this.#deferredChecks.delete(id);
      const member = this.#components.table.get(id);
      if (member !== undefined && member.state !== "alive") this.send(id, "check", nowMs);
    }
  }

  #isOverdue(id: NodeId): boolean {
    for (const { target, helpers } of this.#probes.values()) {
      if (target === id && helpers !== undefined) return true;
    }
    return false;
  }

  #challengeSome(nowMs: number): void {
    for (const [id, atMs] of this.#challengedAtMs) {
      if (nowMs - atMs >= CHALLENGE_INTERVAL_MS) this.#challengedAtMs.delete(id);
    }
    let challenges = 0;
    for (const id of this.#accused.keys()) {
      if (++challenges > CHALLENGES_PER_TURN) break;
      this.#challengeOne(id, nowMs);
    }
  }

  #challengeOne(id: NodeId, nowMs: number): void {
    if (this.#challengedAtMs.has(id)) return;
    this.#challengedAtMs.set(id, nowMs);
    this.send(id, "check", nowMs);
  }

  #overdue(probe: Probe, nowMs: number): void {
    if (probe.purpose === "turn" && probe.helpers === undefined) {
      this.schedule.missed(probe.target, nowMs);
      this.#askHelpers(probe, nowMs);
      return;
    }
    this.#probes.delete(probe.number);
    if (probe.helpers !== undefined && !this.#components.remote.has(probe.target)) {
      // Silent helpers point to a problem with this peer rather than the target (Lifeguard's missed nacks).
      const { asked, waiting } = probe.helpers;
      this.health.adjust(asked === 0 ? 1 : waiting.size);
    }
    this.#components.onSilence(probe.target, probe.sentAtMs, nowMs);
  }

  #askHelpers(probe: Probe, nowMs: number): void {
    const { remote, table } = this.#components;
    const isRemote = remote.has(probe.target);
    const timeoutMs = isRemote
      ? remote.timeoutMs(probe.target)
      : TIMING.indirectTimeoutMs * this.#multiplier(probe.purpose);
    // A helper at another site could not answer for a local member in time.
    const isHelper = (id: NodeId) =>
      id !== probe.target && table.get(id)?.state === "alive" && (isRemote || !remote.has(id));
    const marginMs = this.#lateMarginMs(nowMs);
    const helpers = this.schedule.sample(marginMs > 0 ? 1 : HELPERS, isHelper);
    probe.helpers = { asked: helpers.length, waiting: new Set(helpers) };
    probe.dueAtMs = nowMs + timeoutMs + marginMs;
    if (helpers.length === 0) return;
    this.#components.emit({
      kind: "ask-helpers",
      probe: probe.number,
      target: probe.target,
      helpers,
      timeoutMs: Math.min((timeoutMs + marginMs) * HELPER_SHARE, MAX_HELPER_TIMEOUT_MS),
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
