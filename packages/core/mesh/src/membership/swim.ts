import { jitter, type Random } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { SelfReport } from "./local-member.ts";
import type { Member, MemberUpdate } from "./member.ts";
import { isPresent } from "./member-table.ts";
import {
  MembershipTracker,
  type MembershipTrackerComponents,
  type MembershipTrackerOptions,
  type Stall,
} from "./membership-tracker.ts";
import { Prober } from "./prober.ts";
import { RemoteMembers } from "./remote-members.ts";
import type { PeerUpdates, SwimEffect, SwimInput } from "./swim-types.ts";
import { LARGER_MESH, syncIntervalMs, TIMING } from "./timing.ts";

interface Components extends Omit<MembershipTrackerComponents, "emit" | "probeActions" | "remote"> {
  readonly isAtOtherSite?: (id: NodeId) => boolean;
  readonly hasAddress?: (id: NodeId) => boolean;
  readonly isNeeded?: (id: NodeId) => boolean;
}

interface Options extends MembershipTrackerOptions {
  /** Defaults to `TIMING.syncIntervalMs`. */
  readonly syncIntervalMs?: number;
}

/**
 * Failure detection as a state machine: SWIM (Das et al., 2002) with Lifeguard (arXiv 1707.00788). It has no
 * clock, socket or timer. It takes inputs with their time (monotonic, in ms) and returns effects.
 */
export class Swim {
  readonly #options: Options;
  readonly #random: Random;
  readonly #tracker: MembershipTracker;
  readonly #prober: Prober;
  readonly #remote: RemoteMembers;
  /** Start times of the dials in progress. */
  readonly #dialsAtMs = new Map<NodeId, number>();
  #effects: SwimEffect[] = [];
  #syncAtMs: number;
  #stalledAtMs = -Infinity;
  /** Nothing is scheduled before the first input, however late it comes. */
  #wakeAtMs = Infinity;

  constructor(components: Components, options: Options, nowMs: number) {
    const { random } = components;
    const emit = (effect: SwimEffect) => void this.#effects.push(effect);
    this.#options = options;
    this.#random = random;
    this.#remote = new RemoteMembers(components.isAtOtherSite);
    this.#tracker = new MembershipTracker(
      {
        ...components,
        emit,
        remote: this.#remote,
        probeActions: {
          check: (id, atMs) => this.#prober.send(id, "check", atMs),
          challenge: (id, accusation, atMs) => this.#prober.challenge(id, accusation, atMs),
          dial: (id, atMs) => this.#dial(id, atMs),
          heard: (id) => this.#prober.heard(id),
          alarm: (id, atMs) => this.#prober.schedule.alarm(id, atMs),
          roundTripBoundMs: () => this.#prober.roundTripBoundMs,
        },
      },
      options,
    );
    this.#prober = new Prober(
      {
        random,
        table: this.#tracker.table,
        remote: this.#remote,
        hasAddress: components.hasAddress ?? (() => true),
        isNeeded: components.isNeeded ?? (() => true),
        emit,
        updatesFor: (recipient) => this.updatesFor(recipient),
        onSilence: (target, sinceMs, atMs) =>
          this.#tracker.noAnswer(target, sinceMs, "a probe timed out", atMs),
        isUrgent: () => this.#tracker.hasSuspects,
        hasNews: () => this.#tracker.hasNews,
        latenessMs: (atMs) => this.latenessMs(atMs),
      },
      options.self,
      nowMs,
    );
    this.#syncAtMs = nowMs + (options.syncIntervalMs ?? TIMING.syncIntervalMs) * random.next();
  }

  /** All known members except this peer. */
  get members(): ReadonlyMap<NodeId, Member> {
    return this.#tracker.table.all;
  }

  get report(): SelfReport {
    return this.#tracker.local.report;
  }

  /** 0 when healthy, up to 8. */
  get localHealth(): number {
    return this.#prober.health.score;
  }

  /** The deadline for the next call of `handle` with a tick. */
  get nextWakeAtMs(): number {
    return this.#wakeAtMs;
  }

  /** Whether this peer has lagged recently, or its machine is overloaded. */
  isBusy(nowMs: number): boolean {
    return this.#tracker.load.isSelfBusy(nowMs);
  }

  /** See `Lateness`. */
  latenessMs(nowMs: number): number {
    return this.#tracker.load.lateness.ms(nowMs);
  }

  /** Whether a verdict on a member takes longer because it is at another site, or it or this peer is busy. */
  isVerdictDelayed(id: NodeId): boolean {
    return this.#tracker.isVerdictDelayed(id) || this.isRemote(id);
  }

  /** Whether a member is at another site. */
  isRemote(id: NodeId): boolean {
    return this.#remote.has(id);
  }

  /** The updates to piggyback on a response to `recipient`. They are counted as transmitted. */
  updatesFor(recipient: NodeId): MemberUpdate[] {
    return this.#tracker.updatesFor(recipient);
  }

  /** A digest of this peer's view of the other members, for `peer` to compare. */
  digest(peer: NodeId): string {
    return this.#tracker.table.digest.total(peer);
  }

  /** The digest of each bucket, in order. */
  bucketDigests(peer: NodeId): string[] {
    return this.#tracker.table.digest.buckets(peer);
  }

  /** This peer's view of the members in the given buckets, omitting entries that match `told`. */
  view(buckets: readonly number[], told: readonly MemberUpdate[] = []): MemberUpdate[] {
    return this.#tracker.view(buckets, told);
  }

  /**
   * Processes an input and runs whatever is due. While a tick is overdue, only that tick runs anything. An overloaded
   * process may read messages for seconds before its timers fire, and answers then wait unread on other connections.
   * Probing and accusing in that time would give all peers still more to read.
   */
  handle(input: SwimInput, nowMs: number): readonly SwimEffect[] {
    this.#effects = [];
    const isAwaitingTick = nowMs >= this.#wakeAtMs && input.kind !== "tick";
    this.#prober.isDeferringChecks = isAwaitingTick;
    // A stall that continues is counted only once.
    const lateMs = nowMs - Math.max(this.#wakeAtMs, this.#stalledAtMs);
    if (!isAwaitingTick || lateMs > TIMING.ownStallMs) this.#accountForDelay(lateMs, nowMs);
    this.#take(input, nowMs);
    if (this.#tracker.local.leaving) {
      this.#wakeAtMs = Infinity;
    } else if (!isAwaitingTick) {
      this.#runDueTimers(nowMs);
      this.#wakeAtMs = this.#nextDueAtMs(nowMs);
    }
    return this.#effects;
  }

  #take(input: SwimInput, nowMs: number): void {
    switch (input.kind) {
      case "tick":
        if (input.isOverloaded === true) this.#overloaded(nowMs);
        return;
      case "heard":
        this.#heard(input, nowMs);
        return;
      case "view":
        this.#hear(input, "view", nowMs);
        return;
      case "news":
        this.#learn(input, "news", nowMs);
        return;
      case "unsendable":
        this.#prober.unsendable(input.probe, nowMs);
        return;
      case "helped": {
        const target = this.#prober.helped(input.probe, input.helper);
        if (target === undefined || input.report === null) return;
        if (!this.#tracker.recordReport(target, input.report, nowMs)) {
          this.#unproven(input.helper, { id: target, ...input.report });
        }
        return;
      }
      case "connected":
        this.#connected(input.peer, nowMs);
        return;
      case "disconnected":
        this.#disconnected(input, nowMs);
        return;
      case "dialled":
        this.#dialled(input, nowMs);
        return;
      case "roster":
        for (const id of this.#tracker.table.setRoster(input.ids, this.#options.self, nowMs)) this.#drop(id);
        return;
      case "forget":
        this.#tracker.table.forget(input.id);
        this.#drop(input.id);
        return;
      case "leave":
        this.#tracker.leave();
    }
  }

  /** After the first second of overload, verdicts wait for the next sample, which shows whether the load lasts. */
  #overloaded(nowMs: number): void {
    this.#tracker.load.overloaded(nowMs);
    if (!this.isBusy(nowMs)) this.#tracker.postpone(nowMs + TIMING.loadSampleMs);
  }

  #heard(input: SwimInput & { kind: "heard" }, nowMs: number): void {
    if (input.roundTripMs !== undefined && this.members.has(input.peer)) {
      this.#remote.measured(input.peer, input.roundTripMs);
      const { lateness } = this.#tracker.load;
      lateness.count(input.roundTripMs);
      if (this.#mayShowOverload(input, nowMs)) lateness.record(input.peer, input.roundTripMs, nowMs);
    }
    if (input.probe !== undefined) this.#prober.answered(input.probe, nowMs);
    this.#hear(input, "news", nowMs);
    if (!this.members.has(input.peer)) return;
    if (input.busy === true) this.#tracker.load.claimed(input.peer, nowMs);
    if (input.watch === true) this.#prober.schedule.watch(input.peer, nowMs);
  }

  /** Without load at either end, a late answer was held up by the link. A small mesh cannot overload itself. */
  #mayShowOverload({ busy, peer }: SwimInput & { kind: "heard" }, nowMs: number): boolean {
    if (this.members.size < LARGER_MESH || this.isRemote(peer)) return false;
    return busy === true || this.isBusy(nowMs);
  }

  #hear(input: SwimInput & { kind: "heard" | "view" }, kind: "news" | "view", nowMs: number): void {
    const { peer, report } = input;
    if (this.#tracker.recordReport(peer, report, nowMs)) this.#learn(input, kind, nowMs);
    else this.#unproven(peer, { id: peer, ...report });
  }

  /**
   * Bounds the cost of a message. Only the first update per member counts, so that a peer cannot force the
   * verification of thousands of its own reports. An honest peer relays only verified updates, so the rest of
   * a message is dropped after an invalid one.
   */
  #learn(message: PeerUpdates, kind: "news" | "view", nowMs: number): void {
    if (message.updates.length === 0) return;
    const told = new Set<NodeId>();
    const unproven = message.updates.find((update) => {
      if (told.has(update.id)) return false;
      told.add(update.id);
      return !this.#tracker.applyUpdate(update, kind, nowMs);
    });
    if (unproven !== undefined) this.#unproven(message.peer, unproven);
  }

  #unproven(teller: NodeId, update: MemberUpdate): void {
    this.#effects.push({ kind: "unproven", teller, update });
  }

  #connected(peer: NodeId, nowMs: number): void {
    const { table } = this.#tracker;
    const member = table.admit(peer, null, nowMs);
    table.setConnected(peer, true);
    table.heard(peer, nowMs);
    this.#remote.connected(peer);
    this.#prober.schedule.connected(peer);
    // A new or returning member cannot ask to be watched until it has learnt who its predecessor is.
    if (member?.state !== "alive") this.#prober.schedule.watch(peer, nowMs);
    // Both sides agree that the lower id starts the exchange.
    if (this.#options.self < peer) this.#effects.push({ kind: "sync", peer });
    // The other side waits, unless it believes that the peer is not alive.
    else if (member !== undefined && member.state !== "alive") this.#prober.send(peer, "check", nowMs);
  }

  /**
   * Does not redial a peer that closed a connection which neither side needs, since it would close the next
   * one too.
   */
  #disconnected({ peer, isMissed }: SwimInput & { kind: "disconnected" }, nowMs: number): void {
    this.#tracker.table.setConnected(peer, false);
    if (isMissed && this.#tracker.table.isPresent(peer)) this.#dial(peer, nowMs);
  }

  #dial(peer: NodeId, nowMs: number): void {
    if (this.#dialsAtMs.has(peer)) return;
    this.#dialsAtMs.set(peer, nowMs);
    this.#effects.push({ kind: "dial", peer });
  }

  #dialled(input: SwimInput & { kind: "dialled" }, nowMs: number): void {
    const { peer, outcome } = input;
    const begunAtMs = this.#dialsAtMs.get(peer);
    this.#dialsAtMs.delete(peer);
    const member = this.#tracker.table.get(peer);
    if (begunAtMs === undefined || !isPresent(member?.state)) return;
    const reason = input.reason === undefined ? "" : ` (${input.reason})`;
    switch (outcome) {
      case "connected":
        this.#tracker.table.heard(peer, nowMs);
        return;
      case "refused":
        this.#tracker.refused(peer, `its machine refuses connections${reason}`, nowMs);
        return;
      case "unreachable":
        // The dial overlapped a stall of this process, which makes every peer seem unreachable.
        if (begunAtMs <= this.#stalledAtMs) this.#dial(peer, nowMs);
        else this.#tracker.noAnswer(peer, begunAtMs, `it cannot be reached${reason}`, nowMs);
    }
  }

  #runDueTimers(nowMs: number): void {
    this.#prober.runDueTimers(nowMs);
    this.#tracker.runDueTimers(nowMs);
    if (nowMs < this.#syncAtMs) return;
    const [peer] = this.#prober.schedule.sample(1);
    if (peer !== undefined) this.#effects.push({ kind: "sync", peer });
    const intervalMs = syncIntervalMs(this.#tracker.table.present + 1, this.#options.syncIntervalMs);
    this.#syncAtMs = nowMs + jitter(this.#random, intervalMs, 0.2);
  }

  #nextDueAtMs(nowMs: number): number {
    return Math.min(this.#prober.nextDueAtMs(nowMs), this.#tracker.nextDueAtMs, this.#syncAtMs);
  }

  #accountForDelay(lateMs: number, nowMs: number): void {
    const wasBusy = this.isBusy(nowMs);
    this.#tracker.load.lagged(lateMs, nowMs);
    this.#prober.isBackingOff = this.#tracker.load.mustBackOff(nowMs);
    if (lateMs > TIMING.ownStallMs) this.#recoverFromStall({ lostMs: lateMs, wasBusy }, nowMs);
    else if (lateMs > TIMING.ownDelayMs) this.#postpone(nowMs + 2 * lateMs);
  }

  #recoverFromStall(stall: Stall, nowMs: number): void {
    this.#stalledAtMs = nowMs;
    this.#prober.discountStall(nowMs);
    this.#tracker.discountStall(stall, nowMs);
  }

  /** Defers decisions until queued messages are read, because Node runs timers before I/O. */
  #postpone(untilMs: number): void {
    this.#prober.postpone(untilMs);
    this.#tracker.postpone(untilMs);
  }

  #drop(id: NodeId): void {
    this.#prober.drop(id);
    this.#tracker.drop(id);
    this.#remote.drop(id);
  }
}
