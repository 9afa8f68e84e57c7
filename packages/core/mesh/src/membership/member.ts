import type { MembershipState, NodeId } from "@pi-controller/schema";

/** The states that are sent to other peers. `unknown` only ever means a local lack of information. */
type ReportedState = Exclude<MembershipState, "unknown">;

/** Exclusive upper bound, which keeps arithmetic on versions within the safe integers. */
export const VERSION_LIMIT = 2 ** 48;

/**
 * Orders the updates about a member. The boot epoch rises when its process restarts, and the incarnation when
 * it refutes an accusation.
 */
export interface Version {
  readonly bootEpoch: number;
  readonly incarnation: number;
}

/** An update about a member, as sent on the wire. */
export interface MemberUpdate extends Version {
  readonly id: NodeId;
  readonly state: ReportedState;
  /**
   * The member's signature for this version, in base64url. It signs `left` for that state, and `alive` for
   * all others. Accusations carry it too, because a forged version could silence the member permanently.
   */
  readonly signature: string;
  /** The peer that observed this itself. Only for `suspect` and `dead`. */
  readonly by?: NodeId | undefined;
  /** How long `by` had seen no sign of life when it sent the update, in ms. */
  readonly silentForMs?: number | undefined;
  /** The suspect told `by` that it was busy, shortly before it fell silent. */
  readonly busy?: boolean | undefined;
}

/** This peer's view of a member. Times are monotonic, in ms. */
export interface Member extends Version {
  readonly id: NodeId;
  /**
   * The member's verified signature for this version, kept for relaying; undefined while the state is
   * `unknown`.
   */
  readonly signature: string | undefined;
  readonly state: MembershipState;
  /** When it entered this state. */
  readonly sinceMs: number;
  /** The last sign of life: a direct message, a response to a helper, or a relayed refutation. */
  readonly lastHeardMs: number | null;
  /** True while at least one connection to it is open. */
  readonly connected: boolean;
}

/** A change of state, or of the boot epoch if a member restarted without being missed. */
export interface MemberChange {
  readonly previous: MembershipState;
  readonly member: Member;
  /** A human-readable phrase, for logs and users. */
  readonly reason: string;
}

/** Negative when `a` is older than `b`, zero when they are the same. */
export function compareVersions(a: Version, b: Version): number {
  return a.bootEpoch - b.bootEpoch || a.incarnation - b.incarnation;
}

/** The version with which a member refutes an accusation against the given one. */
export function versionAfter({ bootEpoch, incarnation }: Version): Version {
  if (incarnation + 1 < VERSION_LIMIT) return { bootEpoch, incarnation: incarnation + 1 };
  return bootEpoch + 1 < VERSION_LIMIT
    ? { bootEpoch: bootEpoch + 1, incarnation: 0 }
    : { bootEpoch, incarnation };
}

/**
 * Within one version, the more severe state wins. Only the member itself can override it, with a new version.
 */
const severity: Readonly<Record<MembershipState, number>> = {
  unknown: -1,
  alive: 0,
  suspect: 1,
  dead: 2,
  left: 3,
};

/**
 * Whether an update overrides the local view (SWIM, section 4.2; `left` is signed by the member and final).
 *
 * Versions are ordered by boot epoch, then by incarnation.
 */
export function supersedes(update: MemberUpdate, known: Version & { state: MembershipState }): boolean {
  if (known.state === "unknown") return true;
  const order = compareVersions(update, known);
  return order > 0 || (order === 0 && severity[update.state] > severity[known.state]);
}

/** Tolerance for clocks, relays and busy machines when comparing two peers' last signs of life. */
const EVIDENCE_TOLERANCE_MS = 300;

/** @returns undefined while the member is unknown, because there is no signature for others to verify */
export function claim(member: Member, state: MemberUpdate["state"]): MemberUpdate | undefined {
  const { id, bootEpoch, incarnation, signature } = member;
  return signature === undefined ? undefined : { id, state, bootEpoch, incarnation, signature };
}

/**
 * Substitutes the verified signature, because an accusation against a known version is not verified again.
 */
export function withKnownSignature(update: MemberUpdate, member: Member): MemberUpdate {
  const isKnown = member.signature !== undefined && compareVersions(update, member) === 0;
  return isKnown ? { ...update, signature: member.signature } : update;
}

/** Whether this peer heard from the accused after the alleged silence began. */
export function contradicted(update: MemberUpdate, member: Member, nowMs: number): boolean {
  if (update.silentForMs === undefined || member.lastHeardMs === null) return false;
  return member.lastHeardMs > nowMs - update.silentForMs + EVIDENCE_TOLERANCE_MS;
}

/** A human-readable reason why a member is now considered alive. */
export function aliveReason(update: MemberUpdate, member: Member): string {
  if (member.state === "unknown") return "it was seen for the first time";
  return update.bootEpoch > member.bootEpoch ? "it restarted" : "it refuted a report that it had failed";
}
