import type { AuditEntry, Principal } from "@pi-controller/access";
import { type Clock, RateLimiter, RecentMap, senderOf } from "@pi-controller/runtime";
import type { ErrorCode } from "@pi-controller/schema";
import type { RequestOrigin } from "@pi-controller/trust";
import { RepeatedActs } from "./repeated-acts.ts";

/** What became of a request, as far as the audit log cares. */
export interface AuditedRequest {
  readonly method: string;
  /** As `delete nodes`, `login`, or method and route. */
  readonly action: string;
  /** What it was done to; never what the client made up. */
  readonly target: string;
  readonly principal: Principal | undefined;
  readonly origin: RequestOrigin;
  readonly status: number;
  /** Undefined when it was done. */
  readonly code: ErrorCode | undefined;
  /** Recorded also when it only reads, and was not refused: a login that a link leads to. */
  readonly always: boolean;
  /** What programs do many times a second: recorded once in a while, with how often it was done. */
  readonly often?: boolean;
}

interface Components {
  readonly audit: { record(entry: AuditEntry): void };
  readonly clock: Clock;
}

const REFUSED: readonly (ErrorCode | undefined)[] = [
  "UNAUTHENTICATED",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
];
/** Everybody may make JWTs, as often as they like; programs do every few minutes. */
const CHANGES_NOTHING = "create jwt";
/** What one address, or one user, tries in vain and has recorded one by one; of a flood the rest is counted. */
const IN_VAIN = { perSecond: 1 / 60, burst: 100, maxSenders: 1_024 };
/** Of all strangers together, however many addresses they have: it takes them weeks to fill a log of 50,000 records. */
const OF_STRANGERS = { perSecond: 1 / 30, burst: 1_000, maxSenders: 1 };

/** Pure: the record of a request; undefined when none is due, as for reading what one may read. */
function auditEntryOf(request: AuditedRequest): AuditEntry | undefined {
  const { method, action, target, principal, origin, status, code, always } = request;
  const refused = REFUSED.includes(code);
  const mutating = method !== "GET" && method !== "HEAD";
  if (!refused && !mutating && !always) return undefined;
  return {
    actor: principal?.userName ?? "anonymous",
    userId: principal?.userId ?? null,
    via: principal?.via ?? "none",
    address: origin.address,
    action,
    target,
    outcome: refused ? "denied" : code === undefined ? "allowed" : "failed",
    // Not the message of the error: that may quote what was sent.
    detail: code === undefined ? String(status) : `${status} ${code}`,
    correlationId: origin.correlationId,
  };
}

export interface AuditTrail {
  record(request: AuditedRequest): void;
  /** Records at once what is still only counted: the peer stops. */
  flush(): void;
}

/**
 * Writes the records of all requests, for REST and WebSockets alike. Whatever somebody known has changed is recorded.
 * A stranger must not be able to push that out of the log, nor to wear out the card: of a flood of what is refused, or
 * comes to nothing, one request a minute is recorded, with the number of those before it.
 */
export function auditTrail({ audit, clock }: Components): AuditTrail {
  const rate = new RateLimiter(IN_VAIN);
  const rateOfStrangers = new RateLimiter(OF_STRANGERS);
  const repeated = new RepeatedActs({ record: (entry) => audit.record(entry), clock });
  /** By sender: how many requests were not recorded one by one. */
  const leftOut = new RecentMap<string, number>(IN_VAIN.maxSenders);

  function record(request: AuditedRequest): void {
    const entry = auditEntryOf(request);
    if (entry === undefined) return;
    const isKnownChange = entry.outcome === "allowed" && request.principal !== undefined;
    if (isKnownChange && request.often === true) repeated.add(entry);
    else if (isKnownChange && request.action !== CHANGES_NOTHING) audit.record(entry);
    else recordBounded(entry);
  }

  function recordBounded(entry: AuditEntry): void {
    const sender = entry.userId ?? senderOf(entry.address);
    const more = leftOut.get(sender) ?? 0;
    if (!hasRoomFor(sender, entry.userId)) {
      leftOut.set(sender, more + 1);
      return;
    }
    leftOut.delete(sender);
    const detail = more === 0 ? entry.detail : `${entry.detail}, and ${more} more in vain before it`;
    audit.record({ ...entry, detail });
  }

  function hasRoomFor(sender: string, userId: string | null): boolean {
    const nowMs = clock.monotonic();
    if (rate.take(sender, nowMs) > 0) return false;
    return userId !== null || rateOfStrangers.take("all", nowMs) === 0;
  }

  return { record, flush: () => repeated.flush() };
}
