import type { AuditListQuery } from "@pi-controller/client";
import { filledIn, textsIn } from "../../forms/filled-in.ts";

/** An empty field matches everything, except that an empty `node` means the serving node, and `ALL_NODES` all. */
export interface AuditFilter {
  readonly node: string;
  readonly actor: string;
  readonly outcome: string;
  readonly correlation: string;
}

export const ALL_NODES = "all";

export const outcomes = ["allowed", "denied", "failed"] as const;

/** Converts the filter to the API's query, ignoring an invalid outcome from the URL. */
export function queryOfFilter(filter: AuditFilter, cursor: string | null, limit: number): AuditListQuery {
  const outcome = outcomes.find((name) => name === filter.outcome);
  const actor = filter.actor.trim().slice(0, 64);
  const correlationId = filter.correlation.slice(0, 64);
  const node = filter.node === ALL_NODES ? "" : filter.node;
  return { limit, ...filledIn({ node, actor, outcome, correlationId, cursor }) };
}

/** Reads the filter from the URL. */
export function auditFilterOf(query: URLSearchParams): AuditFilter {
  return textsIn(query, "node", "actor", "outcome", "correlation");
}
