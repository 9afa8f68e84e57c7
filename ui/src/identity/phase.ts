import type { SessionStatus } from "@pi-controller/schema";

/** How the node that served this page left the mesh. */
export interface Departure {
  readonly kind: "revoked" | "left";
  readonly nodeName: string;
  /** The nodes on which the user can continue. */
  readonly others: readonly { readonly name: string; readonly url: string }[];
}

/** Why the user's session ended. */
export type EndReason = "logged-out" | "elsewhere" | "disabled" | "expired";

interface IdentityState {
  readonly status: SessionStatus | null;
  /** True from the creation of a mesh until its first user is logged in. */
  readonly claiming: boolean;
  readonly departure: Departure | null;
}

/** Which top-level screen is shown. */
export type Phase = "connecting" | "unclaimed" | "claiming" | "login" | "signed-in" | "departed";

export function phaseOf({ status, claiming, departure }: IdentityState): Phase {
  if (departure !== null) return "departed";
  if (claiming) return "claiming";
  if (status === null) return "connecting";
  if (status.state === "unclaimed") return "unclaimed";
  return status.principal === null ? "login" : "signed-in";
}

/**
 * Compares two statuses and returns why the session ended, or null if it has not.
 *
 * @param expected the reason that this tab or another one has just announced
 */
export function endReasonOf(
  before: SessionStatus | null,
  after: SessionStatus,
  expected: EndReason | null,
): EndReason | null {
  const was = before?.principal ?? null;
  if (was === null || after.principal !== null) return null;
  return after.disabledUserId === was.userId ? "disabled" : (expected ?? "expired");
}

/** Changes with the user or their rights, so that the UI can discard the previous user's state. */
export function principalKey(status: SessionStatus | null): string {
  const principal = status?.principal ?? null;
  return principal === null
    ? ""
    : JSON.stringify([principal.userId, principal.userName, principal.rules, principal.canUnseal]);
}
