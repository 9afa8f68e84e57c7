import type { ReservationId } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import { reservationIdOf } from "../../reservation-id.ts";
import { ulidOf } from "../leases/lease-terms.ts";

/** Crockford's base 32, of which ULIDs are made (github.com/ulid/spec). */
const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

export interface RisingIdsComponents {
  /** A new ULID; lower than earlier ones after the wall clock was set back. */
  readonly nextUlid: () => string;
  /** Ids of all reservations that there are. */
  readonly present: () => Iterable<ReservationId>;
}

/**
 * Ids of reservations, each higher than all before it: they are the order in line, and nobody gets ahead in it because
 * the wall clock was set back, or was wrong in an earlier life of this peer.
 */
export function risingIds(
  { nextUlid, present }: RisingIdsComponents,
  { node }: { readonly node: NodeId },
): () => ReservationId {
  let last = "";
  return () => {
    for (const id of present()) {
      const ulid = ulidOf(id);
      if (ulid > last) last = ulid;
    }
    const fresh = nextUlid();
    last = fresh > last ? fresh : following(last);
    return reservationIdOf(node, last);
  };
}

/** The next higher one. */
function following(ulid: string): string {
  const kept = ulid.replace(/Z+$/, "");
  const digit = DIGITS.charAt(DIGITS.indexOf(kept.at(-1) ?? "0") + 1);
  return (kept.slice(0, -1) + digit).padEnd(ulid.length, "0");
}
