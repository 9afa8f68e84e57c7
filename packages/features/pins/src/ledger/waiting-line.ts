import type { ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import { type Claim, conflictOf, type Entry, holdersInTheWay, type Ledger, type Limits } from "./ledger.ts";
import { heldUpBy, limitsOnce } from "./limits.ts";

/** Queue order: higher priority first, then first come (an owner's ids increase over time). */
function compareInLine(one: ReservationRecord, other: ReservationRecord): number {
  if (one.priority !== other.priority) return other.priority - one.priority;
  if (one.id === other.id) return 0;
  return one.id < other.id ? -1 : 1;
}

function waitersInOrder(ledger: Ledger): readonly Entry[] {
  return [...ledger.entries.values()]
    .filter((entry) => entry.record.state === "waiting")
    .sort((one, other) => compareInLine(one.record, other.record));
}

/** The conflicting requests that are ahead in the queue. */
export function waitersAhead(ledger: Ledger, asked: Pick<Entry, "record" | "claims">): readonly Entry[] {
  return waitersInOrder(ledger).filter(
    ({ record, claims }) =>
      compareInLine(record, asked.record) < 0 && conflictOf(asked.claims, claims) !== undefined,
  );
}

/** The 1-based queue position; null if not queued. */
export function positionOf(ledger: Ledger, id: ReservationId): number | null {
  const entry = ledger.entries.get(id);
  return entry?.record.state === "waiting" ? waitersAhead(ledger, entry).length + 1 : null;
}

/**
 * The queued requests to grant now, by priority and then age. A request never overtakes a conflicting one, unless that
 * one is blocked by a quota or the power budget. Each is evaluated as if the earlier grants had been made.
 */
export function nextInLine(ledger: Ledger, limitsNow: Limits): readonly ReservationId[] {
  const limits = limitsOnce(limitsNow);
  const entries = new Map(ledger.entries);
  const granted: ReservationId[] = [];
  /** Claims of the requests ahead that are still blocked. */
  const awaited: Claim[] = [];
  for (const waiter of waitersInOrder(ledger)) {
    if (heldUpBy({ entries }, waiter, limits) !== undefined) continue;
    const taken = holdersInTheWay({ entries }, waiter.claims).length > 0;
    if (taken || conflictOf(waiter.claims, awaited) !== undefined) {
      awaited.push(...waiter.claims);
      continue;
    }
    const { id } = waiter.record;
    entries.set(id, { ...waiter, record: { ...waiter.record, state: "granted" } });
    granted.push(id);
  }
  return granted;
}
