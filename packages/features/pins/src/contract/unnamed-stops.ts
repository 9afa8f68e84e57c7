import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { MeshError } from "@pi-controller/schema";

/**
 * The stops that a clear without ids ends: the caller's own, since they may never have seen any other. People share accounts,
 * so stops for different reasons do not count as one person's.
 */
export function ownStops(active: readonly EmergencyStop[], userName: string | undefined): EmergencyStop[] {
  const own = active.filter(({ by, cause }) => cause === "user" && by === userName);
  return new Set(own.map(({ reason }) => reason)).size === 1 ? own : [];
}

/** @throws MeshError FAILED_PRECONDITION if stops are active, and the clear would end none */
export function requireOwnStops(active: readonly EmergencyStop[], userName: string): string[] {
  const own = ownStops(active, userName);
  if (own.length > 0 || active.length === 0) return own.map(({ id }) => id);
  throw new MeshError(
    "FAILED_PRECONDITION",
    `Name the stops to end, with --stops or stops=. These are active: ${active.map((stop) => `${stop.id} (${originOfStop(stop)})`).join(", ")}`,
    { manual: "guides/pins#emergency-stop", reason: "EMERGENCY_STOP" },
  );
}

/** Such as "by ada: smoke". */
export function originOfStop({ by, cause, reason }: EmergencyStop): string {
  return `by ${cause === "user" ? by : cause}${reason === "" ? "" : `: ${reason}`}`;
}
