import type { Random } from "@pi-controller/runtime";
import type { MembershipState, NodeId } from "@pi-controller/schema";
import { DisseminationQueue } from "./dissemination.ts";
import { LoadTracker } from "./load-tracker.ts";
import { hasValidSignature, LocalMember, type SelfReport, type SelfReportSigner } from "./local-member.ts";
import {
  aliveReason,
  claim,
  compareVersions,
  contradicted,
  type Member,
  type MemberUpdate,
  supersedes,
  type Version,
  withKnownSignature,
} from "./member.ts";
import { isPresent, MemberTable } from "./member-table.ts";
import type { RemoteMembers } from "./remote-members.ts";
import { CONFIRMATIONS_WANTED, confirmationsWanted, deathReason, Suspicion } from "./suspicion.ts";
import type { SwimEffect } from "./swim-types.ts";
import { busySilenceMs, LARGER_MESH, minimumSilenceMs, TIMING } from "./timing.ts";

/** Maximum number of updates piggybacked on one message. */
const UPDATES_PER_MESSAGE = 16;
/** Cap on how much of a reported silence counts. This peer must observe the rest itself. */
const MAXIMUM_REPORTED_SILENCE_MS = 1_000;
/** After this process stalls, verdicts wait this long so that queued messages are read first. */
const GRACE_AFTER_STALL_MS = 500;
/** After a shorter stall, there is enough time to wait for an accusation and refute that. */
const ANNOUNCED_STALL_MS = 1_000;
/** How long a connected suspect has to refute an accusation before another peer's verdict counts. */
const TIME_TO_REFUTE_MS = 500;
/** Roughly how many neighbours act on an event that all of them see at once, regardless of their number. */
const ACTING_NEIGHBOURS = 8;
/** How long the other neighbours wait for confirmations. A suspect with few connections may have no neighbour that acts. */
const CONFIRMATION_WAIT_MS = 800;

export interface ProbeActions {
  /** Sends a probe to confirm or refute a suspicion. */
  check(id: NodeId, nowMs: number): void;
  /** Sends an accusation to a member that seems alive, so that it can refute it to the whole mesh. */
  challenge(id: NodeId, accusation: MemberUpdate | undefined, nowMs: number): void;
  /** Tries to connect to a member that has no connection. */
  dial(id: NodeId, nowMs: number): void;
  /** Reports a sign of life, which completes all pending probes of the member. */
  heard(id: NodeId, nowMs: number): void;
  /** Reports that a member is silent or is reported to be. */
  alarm(id: NodeId, nowMs: number): void;
  /** Estimated upper bound on a probe's round-trip time, in ms. */
  roundTripBoundMs(): number;
}

export interface MembershipTrackerComponents {
  readonly random: Random;
  readonly signer: SelfReportSigner;
  /** Whether to accept other peers' updates about this node. */
  readonly isAllowed: (id: NodeId) => boolean;
  readonly emit: (effect: SwimEffect) => void;
  readonly probeActions: ProbeActions;
  readonly remote: RemoteMembers;
}

/** A pause of this process. */
export interface Stall {
  readonly lostMs: number;
  /** Whether this peer was busy before it. */
  readonly wasBusy: boolean;
}

export interface MembershipTrackerOptions {
  readonly self: NodeId;
  readonly bootEpoch: number;
  /** Defaults to `TIMING.toleratedStallMs`. */
  readonly toleratedStallMs?: number | undefined;
}

/**
 * This peer's view of each member, and how observations and other peers' updates change it.
 *
 * A member is judged by its silence. Accusations are weighed against local evidence: if this peer heard from
 * the accused more recently than the accuser did, it asks the accused to refute instead of adopting the
 * accusation.
 *
 * Every accepted version is signed by the member itself, and the signature travels with every update about
 * that version. So no peer can claim that a member left, or invent a version that the member cannot refute. A
 * false accusation against the current version is refuted with the next one.
 */
export class MembershipTracker {
  readonly table = new MemberTable();
  readonly load = new LoadTracker();
  readonly local: LocalMember;
  readonly #components: MembershipTrackerComponents;
  readonly #id: NodeId;
  readonly #toleratedStallMs: number | undefined;
  readonly #suspicions = new Map<NodeId, Suspicion>();
  readonly #news = new DisseminationQueue();
  /** No suspicion is due before this time. */
  #nextDueAtMs = Infinity;

  constructor(components: MembershipTrackerComponents, options: MembershipTrackerOptions) {
    this.#components = components;
    this.#id = options.self;
    this.#toleratedStallMs = options.toleratedStallMs;
    this.local = new LocalMember(components.signer, options.self, options.bootEpoch);
  }

  get hasSuspects(): boolean {
    return this.#suspicions.size > 0;
  }

  /** Whether updates are waiting to be spread. */
  get hasNews(): boolean {
    return !this.#news.isEmpty;
  }

  /** Whether the verdict on a suspect is being delayed because it or this peer is busy. */
  isVerdictDelayed(id: NodeId): boolean {
    return this.#suspicions.get(id)?.isBusy ?? false;
  }

  /**
   * The updates to piggyback for `recipient`. Any accusation against it comes first, so that it can refute
   * it.
   */
  updatesFor(recipient: NodeId): MemberUpdate[] {
    const news = this.#news.take(UPDATES_PER_MESSAGE, this.table.present);
    const member = this.table.get(recipient);
    if (member === undefined || member.state === "alive" || member.state === "unknown") return news;
    const believed = claim(member, member.state);
    return believed === undefined ? news : [believed, ...news.filter(({ id }) => id !== recipient)];
  }

  /**
   * This peer's view of the members in the given buckets, for a view exchange.
   *
   * @param told the other peer's view; matching entries are omitted
   */
  view(buckets: readonly number[], told: readonly MemberUpdate[]): MemberUpdate[] {
    const wanted = new Set<number | undefined>(buckets);
    const known = new Map(told.map((update) => [update.id, update]));
    const updates: MemberUpdate[] = [];
    for (const member of this.table.all.values()) {
      if (!wanted.has(this.table.digest.bucketOf(member.id))) continue;
      const other = known.get(member.id);
      if (other?.state === member.state && compareVersions(other, member) === 0) continue;
      const update = member.state === "unknown" ? undefined : claim(member, member.state);
      if (update !== undefined) updates.push(update);
    }
    return updates;
  }

  /**
   * Records a member's own report, received directly or through a helper.
   *
   * @returns false if its signature is invalid, in which case the member counts as silent
   */
  recordReport(id: NodeId, report: SelfReport, nowMs: number): boolean {
    if (id === this.#id || !this.table.wouldAdmit(id, null)) return true;
    const known = this.table.get(id);
    if (known?.state === "alive" && report.state === "alive" && compareVersions(report, known) === 0) {
      // Fast path: nothing has changed.
      this.table.heard(id, nowMs);
      this.#components.probeActions.heard(id, nowMs);
      return true;
    }
    const update = { id, ...report };
    if ((known === undefined || supersedes(update, known)) && !this.#isProven(update, known)) return false;
    this.table.admit(id, null, nowMs);
    this.table.heard(id, nowMs);
    this.#components.probeActions.heard(id, nowMs);
    this.#applyVerified(update, "news", nowMs);
    this.#challengeIfOutdated(id, report, nowMs);
    return true;
  }

  /**
   * Challenges a live member that does not yet know that it is suspected, declared dead or known under a
   * later version.
   */
  #challengeIfOutdated(id: NodeId, report: SelfReport, nowMs: number): void {
    const member = this.table.get(id);
    if (member === undefined || report.state === "left" || compareVersions(report, member) > 0) return;
    const suspicion = this.#suspicions.get(id);
    if (suspicion !== undefined) {
      suspicion.heard(nowMs);
      this.#plan(suspicion);
    }
    const { probeActions } = this.#components;
    if (member.state !== "alive") probeActions.challenge(id, undefined, nowMs);
    // Its boot counter was rolled back. A view exchange would not reveal that, because it omits both
    // participants.
    else if (compareVersions(report, member) < 0) probeActions.challenge(id, claim(member, "alive"), nowMs);
  }

  /**
   * Applies another peer's update about a member.
   *
   * @param kind a `view` may be stale, so its accusations only trigger a challenge
   * @returns false if the member never signed this version, which means that the relaying peer does not
   * verify updates
   */
  applyUpdate(update: MemberUpdate, kind: "news" | "view", nowMs: number): boolean {
    if (update.id === this.#id) return this.#applyUpdateAboutSelf(update);
    if (!this.#components.isAllowed(update.id) || !this.table.wouldAdmit(update.id, update)) return true;
    const known = this.table.get(update.id);
    if (known !== undefined && !supersedes(update, known)) {
      if (update.state === "suspect" && compareVersions(update, known) === 0) this.#confirm(update, known);
      return true;
    }
    if (!this.#isProven(update, known)) return false;
    this.#applyVerified(update, kind, nowMs);
    return true;
  }

  /** @param told a verified update, applied only if it is newer than the local view */
  #applyVerified(told: MemberUpdate, kind: "news" | "view", nowMs: number): void {
    const member = this.table.admit(told.id, told, nowMs);
    if (member === undefined || !supersedes(told, member)) return;
    const update = told.state === "left" ? told : withKnownSignature(told, member);
    if (this.#needsChallenge(update, member, kind, nowMs)) {
      this.#components.probeActions.challenge(update.id, update, nowMs);
      return;
    }
    this.#adopt(update, member, kind, nowMs);
  }

  /** Whether an update is an accusation that the member should get the chance to refute first. */
  #needsChallenge(update: MemberUpdate, member: Member, kind: "news" | "view", nowMs: number): boolean {
    if (update.state !== "suspect" && update.state !== "dead") return false;
    if (member.state === "alive" && (kind === "view" || contradicted(update, member, nowMs))) return true;
    // A peer that was cut off delivers its verdicts on everybody when it returns. This peer rarely hears from
    // most members, so it asks them.
    const isVerdictOnSilence = update.state === "dead" && (update.silentForMs ?? 0) > 0;
    if (!isVerdictOnSilence || !member.connected) return false;
    const suspicion = this.#suspicions.get(member.id);
    if (suspicion === undefined) return member.state === "alive";
    return !suspicion.witnessed && nowMs - member.sinceMs < TIME_TO_REFUTE_MS;
  }

  /** Handles an unanswered probe, or a lost connection that could not be re-established. */
  noAnswer(id: NodeId, silentSinceMs: number, reason: string, nowMs: number): void {
    const member = this.table.get(id);
    if (member === undefined || !isPresent(member.state)) return;
    if (member.lastHeardMs !== null && member.lastHeardMs >= silentSinceMs) return;
    const suspicion = this.#suspicions.get(id) ?? this.#suspect(member, silentSinceMs, reason, nowMs);
    if (suspicion.witnessed) return;
    suspicion.witnessed = true;
    const isNewWitness = suspicion.addWitness(this.#id);
    this.#plan(suspicion);
    // Few peers hear from a member regularly, so one that knows it to be busy says so, unless another has.
    const isBusy = this.load.hasClaimed(id, suspicion.silentSinceMs);
    const mustSayBusy = isBusy && !suspicion.isReportedBusy;
    if (mustSayBusy || isNewWitness) {
      this.#accuse(member, "suspect", nowMs - suspicion.silentSinceMs, isBusy);
    }
    if (suspicion.confirmations > 0) return;
    this.#components.probeActions.check(id, nowMs);
    if (!member.connected) this.#components.probeActions.dial(id, nowMs);
  }

  /** Handles a refused connection, which shows that the member's process is gone, unless the address is stale. */
  refused(id: NodeId, reason: string, nowMs: number): void {
    const member = this.table.get(id);
    if (member === undefined || member.connected || !isPresent(member.state)) return;
    if (this.table.mayHaveMoved(id, nowMs)) return;
    this.#change(member, "dead", member, reason, nowMs);
    // All its neighbours notice at the same moment, so only a few announce it.
    if (this.#isChosenToAct()) this.#accuse(member, "dead", 0);
  }

  /** Acts on the suspicions whose timers have expired. */
  runDueTimers(nowMs: number): void {
    if (nowMs < this.#nextDueAtMs) return;
    this.#processDueSuspicions(nowMs);
    this.#nextDueAtMs = Infinity;
    for (const suspicion of this.#suspicions.values()) this.#scheduleWakeUp(suspicion);
  }

  /** The deadline for the next call of `runDueTimers`. */
  get nextDueAtMs(): number {
    return this.#nextDueAtMs;
  }

  #processDueSuspicions(nowMs: number): void {
    for (const [id, suspicion] of this.#suspicions) {
      this.#extendTimeout(suspicion, nowMs);
      const due = suspicion.due(nowMs, TIMING.lastChanceMs);
      const member = this.table.get(id);
      if (due === undefined || member === undefined) continue;
      if (due !== "verdict") {
        if (suspicion.witnessed || member.connected) this.#components.probeActions.check(id, nowMs);
        continue;
      }
      const silentForMs = Math.round(nowMs - suspicion.silentSinceMs);
      this.#change(member, "dead", member, deathReason(suspicion, silentForMs), nowMs);
      this.#accuse(member, "dead", silentForMs);
    }
  }

  /**
   * Handles a stall of this process, which must not count as other members' silence. After a long one, they
   * may be about to declare this peer dead, so it refutes that before even reading their messages. In a congested
   * mesh it waits to be accused, because its broadcast would make the others stall in turn. So it does in a larger mesh if it
   * has already said that it is busy, since the others then grant it more time.
   */
  discountStall({ lostMs, wasBusy }: Stall, nowMs: number): void {
    const waits = this.load.mustBackOff(nowMs) || (wasBusy && this.table.present >= LARGER_MESH);
    if (lostMs >= ANNOUNCED_STALL_MS && this.table.present > 0 && !waits) {
      this.local.renew();
      this.#broadcast({ id: this.#id, ...this.local.report });
    }
    for (const suspicion of this.#suspicions.values()) {
      // The silence may have begun during the stall.
      suspicion.discountStall(
        Math.min(lostMs, nowMs - suspicion.silentSinceMs),
        nowMs + GRACE_AFTER_STALL_MS,
      );
      this.#plan(suspicion);
    }
  }

  /** Postpones all verdicts until this time. */
  postpone(untilMs: number): void {
    for (const suspicion of this.#suspicions.values()) {
      suspicion.postpone(untilMs);
      this.#plan(suspicion);
    }
  }

  drop(id: NodeId): void {
    this.#suspicions.delete(id);
    this.#news.remove(id);
    this.load.drop(id);
  }

  leave(): void {
    this.local.leave();
    this.#broadcast({ id: this.#id, ...this.local.report });
  }

  #applyUpdateAboutSelf(update: MemberUpdate): boolean {
    const verdict = this.local.handleUpdate(update);
    if (verdict === "unproven") return false;
    if (verdict === "agreed") return true;
    if (verdict === "outdated") this.#components.emit({ kind: "outdated", claim: update });
    this.#broadcast({ id: this.#id, ...this.local.report });
    return true;
  }

  /** Each version's signature is verified only once, and then remembered. */
  #isProven(update: MemberUpdate, known: Member | undefined): boolean {
    const isKnown =
      known?.signature !== undefined && update.state !== "left" && compareVersions(update, known) === 0;
    return isKnown || hasValidSignature(this.#components.signer, update);
  }

  #adopt(update: MemberUpdate, member: Member, kind: "news" | "view", nowMs: number): void {
    const reason = update.by === undefined ? "reported by another node" : `reported by ${update.by}`;
    // A peer that has just started learns of all members at once. Others know them already, and it would
    // otherwise retransmit those updates for minutes.
    const isCommon = kind === "view" && member.state === "unknown" && update.state === "alive";
    if (isCommon) this.#news.addCommon(update, this.table.all.size);
    else this.#news.add(update);
    switch (update.state) {
      case "alive":
        // Only a live member can restart or refute its death.
        this.table.heard(member.id, nowMs);
        // A member that restarts, or returns after a verdict, is no sign of congestion.
        if (isPresent(member.state) && update.bootEpoch === member.bootEpoch) {
          this.load.congestion.refuted(member.id, nowMs);
        }
        this.#change(member, "alive", update, aliveReason(update, member), nowMs);
        return;
      case "left":
        this.#change(member, "left", update, "it announced its shutdown", nowMs);
        return;
      case "dead":
        this.#change(member, "dead", update, reason, nowMs);
        return;
      case "suspect":
        this.#adoptSuspicion(update, member, reason, nowMs);
    }
  }

  #adoptSuspicion(update: MemberUpdate, member: Member, reason: string, nowMs: number): void {
    const silentForMs = Math.min(update.silentForMs ?? 0, MAXIMUM_REPORTED_SILENCE_MS);
    const silentSinceMs = Math.max(nowMs - silentForMs, member.lastHeardMs ?? -Infinity);
    this.#change(member, "suspect", update, reason, nowMs);
    const suspicion = this.#begin(member.id, silentSinceMs, this.#components.random.next());
    if (update.busy === true) suspicion.reportedBusy();
    const mustSayBusy = suspicion.isBusy && !suspicion.isReportedBusy;
    if (update.by !== undefined) suspicion.addWitness(update.by);
    if (member.connected) {
      if (mustSayBusy || this.#isChosenToAct()) this.#components.probeActions.check(member.id, nowMs);
      else suspicion.checkAtMs = nowMs + CONFIRMATION_WAIT_MS;
    }
    this.#plan(suspicion);
  }

  #confirm(update: MemberUpdate, member: Member): void {
    const suspicion = this.#suspicions.get(update.id);
    if (suspicion === undefined) return;
    if (update.busy === true) suspicion.reportedBusy();
    const isNewWitness = update.by !== undefined && suspicion.addWitness(update.by);
    if (isNewWitness) this.#news.add(withKnownSignature(update, member));
    this.#plan(suspicion);
  }

  #suspect(member: Member, silentSinceMs: number, reason: string, nowMs: number): Suspicion {
    this.#change(member, "suspect", member, reason, nowMs);
    return this.#begin(member.id, silentSinceMs, 0);
  }

  #begin(id: NodeId, silentSinceMs: number, stagger: number): Suspicion {
    const suspicion = new Suspicion(id, silentSinceMs, stagger);
    suspicion.isSuspectBusy = this.load.hasClaimed(id, silentSinceMs);
    this.#suspicions.set(id, suspicion);
    return suspicion;
  }

  #extendTimeout(suspicion: Suspicion, nowMs: number): void {
    suspicion.isObserverBusy ||= this.load.isSelfBusy(nowMs);
    suspicion.latenessMs = Math.max(suspicion.latenessMs, this.load.lateness.ms(nowMs));
    if (!suspicion.isBusy) return;
    suspicion.isCongested ||= this.load.congestion.isActive(nowMs);
    this.#plan(suspicion);
  }

  #plan(suspicion: Suspicion): void {
    const { probeActions, remote } = this.#components;
    const localMs = minimumSilenceMs(probeActions.roundTripBoundMs(), this.#toleratedStallMs);
    const remoteMs = remote.silenceMs(suspicion.suspect);
    const minimumMs = Math.max(localMs, remoteMs);
    const maximumMs = Math.max(localMs * TIMING.unconfirmedFactor, remoteMs);
    const busyMs =
      busySilenceMs(this.table.present + 1) * (suspicion.isCongested ? TIMING.congestedFactor : 1) +
      suspicion.latenessMs * TIMING.lateSilenceFactor;
    suspicion.plan(this.#confirmationsWanted(suspicion.suspect), { minimumMs, maximumMs }, busyMs);
    this.#scheduleWakeUp(suspicion);
  }

  /** Members at other sites take seconds to confirm a silence, so the verdict does not wait for them. */
  #confirmationsWanted(suspect: NodeId): number {
    let present = 1;
    for (const { id, state } of this.table.all.values()) {
      if (id !== suspect && isPresent(state) && !this.#components.remote.has(id)) present++;
      if (present > CONFIRMATIONS_WANTED) break;
    }
    return confirmationsWanted(present);
  }

  #scheduleWakeUp(suspicion: Suspicion): void {
    this.#nextDueAtMs = Math.min(this.#nextDueAtMs, suspicion.dueAtMs(TIMING.lastChanceMs));
  }

  #change(
    member: Member,
    state: MembershipState,
    version: Version & Pick<Member, "signature">,
    reason: string,
    nowMs: number,
  ): void {
    this.#suspicions.delete(member.id);
    const change = this.table.change(member.id, state, version, reason, nowMs);
    if (state === "suspect" || state === "dead") this.#components.probeActions.alarm(member.id, nowMs);
    if (change !== undefined) this.#components.emit({ kind: "changed", change });
  }

  #accuse(member: Member, state: "suspect" | "dead", silentForMs: number, isBusy = false): void {
    const update = claim(member, state);
    if (update === undefined) return;
    this.#broadcast({
      ...update,
      by: this.#id,
      silentForMs: Math.round(silentForMs),
      ...(isBusy && { busy: true }),
    });
  }

  #broadcast(update: MemberUpdate): void {
    this.#news.add(update);
    this.#components.emit({ kind: "broadcast", updates: [update] });
  }

  #isChosenToAct(): boolean {
    return this.#components.random.next() * this.table.connected.size < ACTING_NEIGHBOURS;
  }
}
