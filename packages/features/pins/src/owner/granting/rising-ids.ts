import type { ReservationId } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import { reservationIdOf } from "../../reservation-id.ts";
import { ulidOf } from "../leases/lease-terms.ts";

/** Crockford's base 32, of which ULIDs are made (github.com/ulid/spec). */
const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

export interface RisingIdsComponents {
  /** May be lower than earlier ones if the wall clock was set back. */
  readonly nextUlid: () => string;
  /** The ids of all existing reservations. */
  readonly present: () => Iterable<ReservationId>;
}

/**
 * Generates strictly increasing reservation ids. They order the queue, so no request may jump ahead because the wall
 * clock was set back, or was wrong in an earlier run.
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

/** Increments a ULID. */
function following(ulid: string): string {
  const kept = ulid.replace(/Z+$/, "");
  const digit = DIGITS.charAt(DIGITS.indexOf(kept.at(-1) ?? "0") + 1);
  return (kept.slice(0, -1) + digit).padEnd(ulid.length, "0");
}
