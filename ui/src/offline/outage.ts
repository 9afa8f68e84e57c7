// Whether the page's own node is away, and what the page does about it.

/**
 * - `opening`: the node has not answered since the page was opened;
 * - `lost`: it has stopped answering;
 * - `taken-over`: another member, where the user is not logged in, now has the page's address.
 */
export type Outage = "opening" | "lost" | "taken-over";

/**
 * @param status the last one from the page's address, of a login whose snapshot is still kept
 * @param isLost whether the last request to it has failed
 */
export function outageOf(
  status: { readonly principal: object | null } | null,
  isLost: boolean,
): Outage | null {
  if (status === null) return "opening";
  if (status.principal === null) return "taken-over";
  return isLost ? "lost" : null;
}

/** The time for two more attempts, which bridges a roaming phone or a restart of the peer. */
const BLIP_MS = 4000;
/** A phone that has just woken up needs a moment for its network. */
const SLOW_START_MS = 1000;

/** What the page does after `forMs` of an outage: nothing yet, show the old values, or also use another node. */
export function reactionTo(outage: Outage, forMs: number): "wait" | "show-old" | "fail-over" {
  switch (outage) {
    case "opening":
      return forMs < SLOW_START_MS ? "show-old" : "fail-over";
    case "lost":
      return forMs < BLIP_MS ? "wait" : "fail-over";
    case "taken-over":
      return "fail-over";
  }
}
