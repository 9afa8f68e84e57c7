import { RecentMap } from "@pi-controller/runtime";
import type { MembershipState, NodeId } from "@pi-controller/schema";
import {
  compareVersions,
  type Member,
  type MemberChange,
  type MemberUpdate,
  type Version,
} from "./member.ts";
import { TIMING } from "./timing.ts";
import { ViewDigest } from "./view-digest.ts";

/** Larger than any real mesh. Further members are ignored. */
const MAX_MEMBERS = 5_000;
/** Limit on remembered removals. */
const MAX_FORGOTTEN = 1_000;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** All members known to this peer, excluding itself and those it was told to forget. */
export class MemberTable {
  readonly #members = new Map<NodeId, Mutable<Member>>();
  readonly #connected = new Set<NodeId>();
  readonly #forgotten = new RecentMap<NodeId, Version>(MAX_FORGOTTEN);
  /** When this peer learnt of a restart, for members that it has not been connected to since. */
  readonly #restartedAtMs = new Map<NodeId, number>();
  /** Digest of the states and versions of all members. */
  readonly digest = new ViewDigest();
  #roster: ReadonlySet<NodeId> = new Set();
  #present = 0;

  get all(): ReadonlyMap<NodeId, Member> {
    return this.#members;
  }

  get connected(): ReadonlySet<NodeId> {
    return this.#connected;
  }

  /** The number of alive or suspect members. */
  get present(): number {
    return this.#present;
  }

  get(id: NodeId): Member | undefined {
    return this.#members.get(id);
  }

  isPresent(id: NodeId): boolean {
    return isPresent(this.#members.get(id)?.state);
  }

  /** Whether a member has just restarted, perhaps at an address that has not reached this peer yet. */
  mayHaveMoved(id: NodeId, nowMs: number): boolean {
    return nowMs - (this.#restartedAtMs.get(id) ?? -Infinity) < TIMING.addressGraceMs;
  }

  /** Whether `admit` would accept the member, given this update. */
  wouldAdmit(id: NodeId, update: MemberUpdate | null): boolean {
    if (this.#members.has(id)) return true;
    if (update !== null) {
      const forgotten = this.#forgotten.get(id);
      const stale = forgotten !== undefined && compareVersions(update, forgotten) <= 0;
      if (update.state !== "alive" || stale) return false;
    }
    return this.#members.size < MAX_MEMBERS;
  }

  /**
   * Adds a member. Other peers' updates restore a forgotten one only if they report it alive in a newer
   * version than at its removal.
   *
   * @param update the reason to add it; null if it connected or sent a message itself
   * @returns undefined if it is not admitted or the table is full
   */
  admit(id: NodeId, update: MemberUpdate | null, nowMs: number): Member | undefined {
    const known = this.#members.get(id);
    if (known !== undefined) return known;
    if (!this.wouldAdmit(id, update)) return undefined;
    this.#forgotten.delete(id);
    const member: Member = {
      id,
      state: "unknown",
      bootEpoch: 0,
      incarnation: 0,
      signature: undefined,
      sinceMs: nowMs,
      lastHeardMs: null,
      connected: this.#connected.has(id),
    };
    this.#members.set(id, member);
    return member;
  }

  /** @returns the change to report to listeners, if any */
  change(
    id: NodeId,
    state: MembershipState,
    version: Version & Pick<Member, "signature">,
    reason: string,
    nowMs: number,
  ): MemberChange | undefined {
    const member = this.#members.get(id);
    if (member === undefined) return undefined;
    const previous = member.state;
    const restarted = previous !== "unknown" && version.bootEpoch > member.bootEpoch;
    if (restarted && !member.connected) this.#restartedAtMs.set(id, nowMs);
    this.#present += Number(isPresent(state)) - Number(isPresent(previous));
    member.bootEpoch = version.bootEpoch;
    member.incarnation = version.incarnation;
    member.signature = version.signature;
    member.state = state;
    this.digest.set(member);
    if (state === previous && !restarted) return undefined;
    member.sinceMs = nowMs;
    return { previous, member: { ...member }, reason };
  }

  heard(id: NodeId, nowMs: number): void {
    const member = this.#members.get(id);
    if (member !== undefined) member.lastHeardMs = nowMs;
  }

  setConnected(id: NodeId, connected: boolean): void {
    if (connected) this.#connected.add(id);
    else this.#connected.delete(id);
    const member = this.#members.get(id);
    if (member === undefined) return;
    member.connected = connected;
    if (connected) this.#restartedAtMs.delete(id);
    // Drop a peer that connected and left without ever reporting its state.
    if (!connected && member.state === "unknown" && !this.#roster.has(id)) this.#members.delete(id);
  }

  /** @returns the members that were removed from the roster and forgotten */
  setRoster(ids: ReadonlySet<NodeId>, self: NodeId, nowMs: number): NodeId[] {
    const removed = [...this.#roster].filter((id) => !ids.has(id));
    this.#roster = ids;
    for (const id of ids) {
      if (id !== self) this.admit(id, null, nowMs);
    }
    for (const id of removed) this.forget(id);
    return removed;
  }

  forget(id: NodeId): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    this.#members.delete(id);
    this.#restartedAtMs.delete(id);
    this.digest.delete(id);
    this.#present -= Number(isPresent(member.state));
    this.#forgotten.set(id, { bootEpoch: member.bootEpoch, incarnation: member.incarnation });
  }
}

/** Whether a member in this state is believed to take part in the mesh. */
export function isPresent(state: MembershipState | undefined): boolean {
  return state === "alive" || state === "suspect";
}
