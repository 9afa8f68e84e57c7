import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { type ErrorDetails, formatDuration, MeshError } from "@pi-controller/schema";
import {
  conflictOf,
  type Decision,
  type Entry,
  holdersInTheWay,
  type Instant,
  type Ledger,
  type Limits,
} from "./ledger.ts";
import { heldUpBy, limitsOnce } from "./limits.ts";
import { waitersAhead } from "./waiting-line.ts";

/** Granted plus queued. The header has 28 pins and the buses a few devices; the rest is room for the queue. */
export const MOST_RESERVATIONS = 256;
export const MOST_WAITING_FOR_ONE = 64;

/** A requested reservation, and whether it may preempt or wait. */
export interface Asked extends Pick<Entry, "record" | "claims"> {
  readonly preempt: boolean;
  readonly mayWait: boolean;
}

/**
 * Decides whether a new reservation (passed as a `waiting` record) is granted, queued or refused. Its id must be higher
 * than all earlier ones, because ids order the queue. It preempts either all conflicting holders or none.
 *
 * @param at lets a refusal say when the conflicting lease ends
 */
export function decide(ledger: Ledger, asked: Asked, limitsNow: Limits, at?: Instant): Decision {
  const limits = limitsOnce(limitsNow);
  const holders = holdersInTheWay(ledger, asked.claims);
  const ahead = waitersAhead(ledger, asked).filter(
    (waiter) => heldUpBy(ledger, waiter, limits) === undefined,
  );
  const takes = holders.length === 0 || (asked.preempt && holders.every((holder) => yields(holder, asked)));
  const mustWait = !takes || ahead.length > 0;
  if (mustWait && !asked.mayWait) {
    return { kind: "refuse", error: takenError(asked, holders, ahead, at) };
  }
  const leaving = mustWait ? [] : holders;
  const error = heldUpBy(ledger, asked, limits) ?? outOfRoom(ledger, asked, mustWait, leaving);
  if (error !== undefined) return { kind: "refuse", error };
  if (mustWait) return { kind: "wait", position: waitersAhead(ledger, asked).length + 1 };
  return { kind: "grant", preempted: leaving.map(({ record }) => record.id).sort() };
}

function yields({ record }: Entry, asked: Asked): boolean {
  return record.preemptible && record.priority < asked.record.priority;
}

/**
 * Enforces the node's capacity limits. A tenant gets no more of either than remains free for others, so none can
 * exhaust them: half if it is alone, half of the rest if another tenant already has its half.
 */
function outOfRoom(
  ledger: Ledger,
  asked: Asked,
  waits: boolean,
  leaving: readonly Entry[],
): MeshError | undefined {
  const { namespace, resource } = asked.record;
  const all = [...ledger.entries.values()]
    .filter((entry) => !leaving.includes(entry))
    .map(({ record }) => record);
  const full = noRoom(MOST_RESERVATIONS, all, namespace);
  if (full !== undefined) {
    return new MeshError("RESOURCE_EXHAUSTED", `This node has reached its reservation limit${full}`);
  }
  if (!waits) return undefined;
  const line = all.filter((record) => record.state === "waiting" && record.resource === resource);
  const fullLine = noRoom(MOST_WAITING_FOR_ONE, line, namespace);
  if (fullLine === undefined) return undefined;
  return new MeshError("RESOURCE_EXHAUSTED", `The queue for ${resource} is full${fullLine}`);
}

/** @returns the end of the error message, naming the limit that was reached; undefined if one more fits */
function noRoom(limit: number, present: readonly ReservationRecord[], namespace: string): string | undefined {
  const used = present.length;
  if (used >= limit) return `: limit ${limit}, used ${used}, requested 1`;
  const mine = present.filter((record) => record.namespace === namespace).length;
  if (mine < limit - used) return undefined;
  return ` for namespace ${namespace}, to leave room for others: limit ${mine}, used ${mine}, requested 1`;
}

const MOST_NAMED = 3;

/**
 * Builds the ALREADY_EXISTS error: who holds the resource, why, and for how long.
 *
 * @param ahead queued requests for it that take precedence
 */
function takenError(
  asked: Asked,
  holders: readonly Entry[],
  ahead: readonly Entry[],
  at?: Instant,
): MeshError {
  const [holder] = holders;
  const sentences = [
    holder === undefined ? awaited(asked.record, ahead) : taken(asked, holder, at),
    ...preemption(asked, holders),
  ];
  return new MeshError("ALREADY_EXISTS", sentences.join(". "), {
    ...retryAfter(holder, at),
    manual: "guides/pins#reservations",
    reason: "PIN_RESERVED",
  });
}

function taken(asked: Asked, holder: Entry, at: Instant | undefined): string {
  const { resource } = asked.record;
  const held = holder.record.resource;
  const by = `reserved by ${described(holder.record)} ${until(holder, at)}`;
  if (held === resource) return `${resource} is ${by}`;
  if (resource.startsWith(`${held}:`)) return `${resource} is on ${held}, which is ${by}`;
  if (held.startsWith(`${resource}:`)) return `${resource} has ${held}, which is ${by}`;
  // The conflict is not over the pin itself, as with two PWM outputs on one channel.
  return `${resource} needs ${conflictOf(asked.claims, holder.claims)?.key}, which ${held} uses, ${by}`;
}

function awaited({ resource, priority }: ReservationRecord, ahead: readonly Entry[]): string {
  const names = ahead.slice(0, MOST_NAMED).map(({ record }) => described(record));
  const rest = ahead.length > names.length ? ` and ${ahead.length - names.length} more` : "";
  return `Others with priority ${priority} or higher are waiting for ${resource}: ${names.join(", ")}${rest}`;
}

function described({ holder, name, purpose }: ReservationRecord): string {
  const what = [name, purpose].filter((text) => text !== undefined && text !== "").join(": ");
  return what === "" ? holder.userName : `${holder.userName} (${what})`;
}

function until({ record, endsAtMs }: Entry, at: Instant | undefined): string {
  if (record.ttlMs === null) return "until released";
  if (at === undefined || endsAtMs === null) return `with a lease of ${record.ttlMs} ms`;
  return `for another ${formatDuration(Math.max(endsAtMs - at.uptimeMs, 1_000))} unless renewed`;
}

function preemption({ preempt, record }: Asked, holders: readonly Entry[]): readonly string[] {
  if (!preempt) return [];
  const firm = holders.find((holder) => !holder.record.preemptible);
  if (firm !== undefined) return [`${firm.record.holder.userName} does not allow preemption`];
  const higher = holders.find((holder) => holder.record.priority >= record.priority);
  if (higher === undefined) return [];
  return [`Its priority is ${higher.record.priority}: preemption needs a higher one`];
}

function retryAfter(holder: Entry | undefined, at: Instant | undefined): ErrorDetails {
  if (holder === undefined || holder.endsAtMs === null || at === undefined) return {};
  return { retryAfterMs: Math.max(Math.ceil(holder.endsAtMs - at.uptimeMs), 0) };
}
