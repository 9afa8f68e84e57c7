import { type Clock, RateLimiter, RecentMap, senderOf } from "@pi-controller/runtime";
import type { ErrorCode } from "@pi-controller/schema";
import type { RequestOrigin } from "@pi-controller/trust";
import type { AuditEntry } from "../audit/audit-record.ts";
import type { Endpoint } from "./endpoint.ts";
import { FrequentCalls } from "./frequent-calls.ts";

/** Who made a request. Every `Principal` is one. */
interface AuditedActor {
  readonly userName: string;
  readonly userId: string | null;
  readonly via: string;
  readonly credentialName?: string;
}

/** A finished request. */
export interface AuditedRequest {
  /** How the request arrived, such as `http`, `grpc`, `mcp` or `pod-socket`. */
  readonly edge: string;
  readonly endpoint: Pick<Endpoint, "name" | "effect" | "isSecret" | "isFrequent" | "isSampled">;
  /** The object that it acted on. Never unchecked input, which could be a token that was pasted by mistake. */
  readonly target: string;
  /** Undefined for an unauthenticated caller. */
  readonly actor: AuditedActor | undefined;
  /** The name and version that the client reports. Unverified, so they are shortened and quoted. */
  readonly client?: { readonly name: string; readonly version?: string | undefined } | undefined;
  /** `address` identifies the client. */
  readonly origin: Pick<RequestOrigin, "address" | "correlationId">;
  /** Undefined on success. */
  readonly code: ErrorCode | undefined;
  /** The HTTP status. In the record's detail, it stands in for the edge's name. */
  readonly status?: number;
  /** Record a read even though it was allowed, as for a login that a link leads to. */
  readonly always?: boolean;
  /** It is recorded like a read, and so only if it is refused. */
  readonly isDryRun?: boolean;
}

interface AuditTrailComponents {
  readonly audit: { record(entry: AuditEntry): void };
  readonly clock: Clock;
}

const REFUSALS: readonly (ErrorCode | undefined)[] = [
  "UNAUTHENTICATED",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
];
/** Failures of one address or user that get a record each. The rest of a flood is counted. */
const SAMPLES_PER_SENDER = { perSecond: 1 / 60, burst: 100, maxSenders: 1_024 };
/**
 * Shared by all unauthenticated callers, however many addresses they have, so filling a log of 50,000 records takes them
 * weeks.
 */
const SAMPLES_OF_STRANGERS = { perSecond: 1 / 30, burst: 1_000, maxSenders: 1 };
/** These leave room for a count at the end of a record's detail, which has 256 characters. */
const MAX_NAME_LENGTH = 64;
const MAX_VERSION_LENGTH = 20;

/**
 * Decides which requests reach the audit log. Every change by a known caller does. A stranger must not be able to push those
 * records out or wear out the card, so a flood of failures gets one record a minute, with a count of the rest.
 */
export class AuditTrail {
  readonly #components: AuditTrailComponents;
  readonly #samples = new RateLimiter(SAMPLES_PER_SENDER);
  readonly #samplesOfStrangers = new RateLimiter(SAMPLES_OF_STRANGERS);
  /** Requests without a record of their own, by sender. */
  readonly #skipped = new RecentMap<string, number>(SAMPLES_PER_SENDER.maxSenders);
  readonly #frequent: FrequentCalls;

  constructor(components: AuditTrailComponents) {
    const { audit, clock } = components;
    this.#components = components;
    this.#frequent = new FrequentCalls({ record: (entry) => audit.record(entry), clock });
  }

  record(request: AuditedRequest): void {
    if (!needsRecord(request)) return;
    const { actor, code, endpoint } = request;
    const entry = entryOf(request);
    if (code !== undefined || actor === undefined || endpoint.isSampled === true)
      this.#sample(entry, actor === undefined);
    else if (endpoint.isFrequent === true) this.#frequent.add(entry);
    else this.#components.audit.record(entry);
  }

  /** Writes the counts of frequent calls now. */
  flush(): void {
    this.#frequent.flush();
  }

  #sample(entry: AuditEntry, isStranger: boolean): void {
    const sender = entry.userId ?? senderOf(entry.address);
    const skipped = this.#skipped.get(sender) ?? 0;
    if (!this.#hasRoomFor(sender, isStranger)) {
      this.#skipped.set(sender, skipped + 1);
      return;
    }
    this.#skipped.delete(sender);
    const detail = skipped === 0 ? entry.detail : `${entry.detail}, after ${skipped} more failed attempts`;
    this.#components.audit.record({ ...entry, detail });
  }

  #hasRoomFor(sender: string, isStranger: boolean): boolean {
    const nowMs = this.#components.clock.monotonic();
    if (this.#samples.take(sender, nowMs) > 0) return false;
    return !isStranger || this.#samplesOfStrangers.take("all", nowMs) === 0;
  }
}

function needsRecord({ always, code, endpoint, isDryRun }: AuditedRequest): boolean {
  const isChange = endpoint.effect !== "read" && isDryRun !== true;
  return isChange || endpoint.isSecret === true || always === true || REFUSALS.includes(code);
}

function entryOf(request: AuditedRequest): AuditEntry {
  const { actor, code, endpoint, origin, target } = request;
  return {
    actor: actor?.userName ?? "anonymous",
    userId: actor?.userId ?? null,
    via: actor?.via ?? "none",
    address: origin.address,
    action: endpoint.name,
    target,
    outcome: REFUSALS.includes(code) ? "denied" : code === undefined ? "allowed" : "failed",
    detail: detailOf(request),
    correlationId: origin.correlationId,
  };
}

/** For example `via mcp NOT_FOUND, token "laptop", client "inspector 1.2"`. It omits the error's message, which may quote input. */
function detailOf({ actor, client, code, edge, isDryRun, status }: AuditedRequest): string {
  const failure = code === undefined ? "" : ` ${code}`;
  if (status !== undefined) return `${status}${failure}${isDryRun === true ? " dry run" : ""}`;
  const parts = [`via ${edge}${failure}`];
  if (actor?.credentialName !== undefined) {
    const kind = actor.via === "client-certificate" ? "certificate" : "token";
    parts.push(`${kind} ${quoted(actor.credentialName.slice(0, MAX_NAME_LENGTH))}`);
  }
  if (client !== undefined) {
    const { name, version = "" } = client;
    const label = `${name.slice(0, MAX_NAME_LENGTH)} ${version.slice(0, MAX_VERSION_LENGTH)}`;
    parts.push(`client ${quoted(label.trim())}`);
  }
  return parts.join(", ");
}

/** Quotes untrusted text so that it cannot close the quotes, or reorder the text around it with invisible characters. */
function quoted(text: string): string {
  return `"${text.replaceAll('"', "'").replaceAll(/\p{C}/gu, " ")}"`;
}
