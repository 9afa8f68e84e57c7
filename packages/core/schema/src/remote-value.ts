import type { MembershipState } from "./membership.ts";

/** The last value that this peer received from another node. */
export interface ReceivedValue<T> {
  readonly value: T;
  /** When the owner measured it, by the owner's clock (RFC 3339). */
  readonly asOf: string;
  /** The time since it was received, by this peer's clock. */
  readonly ageMs: number;
}

/** Another node's value as the API shows it. See `remoteValue`. */
export interface RemoteValue<T> {
  status: "current" | "unknown";
  asOf: string | null;
  ageMs: number | null;
  membership: MembershipState;
  value: T | null;
  lastValue: T | null;
}

/**
 * Marks a value as `current` while its owner is reachable and it is no older than `staleAfterMs`. Otherwise it is
 * `unknown`, and only `lastValue` is set.
 */
export function remoteValue<T>(
  heard: ReceivedValue<T> | undefined,
  membership: MembershipState,
  staleAfterMs: number,
): RemoteValue<T> {
  if (heard === undefined) {
    return { status: "unknown", asOf: null, ageMs: null, membership, value: null, lastValue: null };
  }
  // A suspect has only been silent briefly, so its value counts until it is stale.
  const reachable = membership === "alive" || membership === "suspect";
  const current = reachable && heard.ageMs <= staleAfterMs;
  return {
    status: current ? "current" : "unknown",
    asOf: heard.asOf,
    ageMs: heard.ageMs,
    membership,
    value: current ? heard.value : null,
    lastValue: heard.value,
  };
}
