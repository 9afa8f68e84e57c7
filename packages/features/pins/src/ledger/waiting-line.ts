import type { ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import { type Claim, conflictOf, type Entry, holdersInTheWay, type Ledger, type Limits } from "./ledger.ts";
import { heldUpBy, limitsOnce } from "./limits.ts";

/** The order in line: higher priority first, then who came first (ids of one owner rise with time). */
function compareInLine(one: ReservationRecord, other: ReservationRecord): number {
  if (one.priority !== other.priority) return other.priority - one.priority;
  if (one.id === other.id) return 0;
  return one.id < other.id ? -1 : 1;
}

/** Those that wait, the first in line first. */
function waitersInOrder(ledger: Ledger): readonly Entry[] {
  return [...ledger.entries.values()]
    .filter((entry) => entry.record.state === "waiting")
    .sort((one, other) => compareInLine(one.record, other.record));
}

/** Those that wait for something of the same, and go first. */
export function waitersAhead(ledger: Ledger, asked: Pick<Entry, "record" | "claims">): readonly Entry[] {
  return waitersInOrder(ledger).filter(
    ({ record, claims }) =>
      compareInLine(record, asked.record) < 0 && conflictOf(asked.claims, claims) !== undefined,
  );
}

/** Place in line from 1; null for one that does not wait. */
export function positionOf(ledger: Ledger, id: ReservationId): number | null {
  const entry = ledger.entries.get(id);
  return entry?.record.state === "waiting" ? waitersAhead(ledger, entry).length + 1 : null;
}

/**
 * Which requests in line are granted now: higher priority first, then the older one. Nobody passes one that waits
 * for the same claims, unless it is a quota or the power budget that keeps that one from them. Looks at each in turn as if
 * those before it had already been granted theirs.
 */
export function nextInLine(ledger: Ledger, limitsNow: Limits): readonly ReservationId[] {
  const limits = limitsOnce(limitsNow);
  const entries = new Map(ledger.entries);
  const granted: ReservationId[] = [];
  /** What those ahead wait for and cannot have yet. */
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
