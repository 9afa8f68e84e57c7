import { clustersOfEvent, type MeshEvent, type NodeId } from "@pi-controller/schema";

/** Selects events. An omitted field matches everything. */
export interface EventFilter {
  /** Event types, or prefixes such as `cluster.node.*`. An event must match at least one. */
  readonly types?: readonly string[] | undefined;
  readonly node?: NodeId | undefined;
  /** The id of a Kubernetes cluster. */
  readonly cluster?: string | undefined;
  readonly correlationId?: string | undefined;
  /** Inclusive start, in ms since 1970, by the clock of the node that emitted the event. */
  readonly sinceMs?: number | undefined;
  /** Exclusive end. */
  readonly untilMs?: number | undefined;
  /** Leaves out the events that this node missed, and fetched afterwards. */
  readonly isLiveOnly?: boolean;
}

/** Converts an API query, with comma-separated types and textual times, to a filter. */
export function eventFilter(query: {
  readonly type?: string | undefined;
  readonly node?: NodeId | undefined;
  readonly cluster?: string | undefined;
  readonly correlationId?: string | undefined;
  readonly since?: string | undefined;
  readonly until?: string | undefined;
}): EventFilter {
  return {
    types: query.type
      ?.split(",")
      .map((type) => type.trim())
      .filter((type) => type !== ""),
    node: query.node,
    cluster: query.cluster,
    correlationId: query.correlationId,
    sinceMs: query.since === undefined ? undefined : Date.parse(query.since),
    untilMs: query.until === undefined ? undefined : Date.parse(query.until),
  };
}

/** The in-memory equivalent of `filterConditions`, for a live event. */
export function matchesFilter(filter: EventFilter, event: MeshEvent): boolean {
  const timeMs = Date.parse(event.timestamp);
  return (
    (filter.types?.some((type) => matchesType(type, event.type)) ?? true) &&
    (filter.node === undefined || filter.node === event.node) &&
    (filter.cluster === undefined || clustersOfEvent(event).includes(filter.cluster)) &&
    (filter.correlationId === undefined || filter.correlationId === event.correlationId) &&
    (filter.sinceMs === undefined || timeMs >= filter.sinceMs) &&
    (filter.untilMs === undefined || timeMs < filter.untilMs)
  );
}

function matchesType(wanted: string, type: string): boolean {
  return wanted.endsWith("*") ? type.startsWith(wanted.slice(0, -1)) : type === wanted;
}

export interface Conditions {
  /** An SQL condition with placeholders. Never contains external input. */
  readonly sql: string;
  readonly parameters: readonly (string | number)[];
}

/** The text search spares most rows from being parsed. SQLite would fail the whole query on a row that is not JSON. */
const IS_ABOUT_CLUSTER = `CASE WHEN instr(body, '"cluster') > 0 AND json_valid(body) THEN ? IN (
  SELECT body ->> '$.data.cluster' UNION ALL SELECT value FROM json_each(body, '$.data.clusters')
) END`;

export function filterConditions(filter: EventFilter): Conditions {
  const terms: string[] = ["TRUE"];
  const parameters: (string | number)[] = [];
  const add = (sql: string, ...values: (string | number)[]) => {
    terms.push(sql);
    parameters.push(...values);
  };
  if (filter.types !== undefined) {
    const tests = filter.types.map((type) =>
      type.endsWith("*") ? "substr(type, 1, length(?)) = ?" : "type = ?",
    );
    const values = filter.types.flatMap((type) =>
      type.endsWith("*") ? [type.slice(0, -1), type.slice(0, -1)] : type,
    );
    add(`(${["FALSE", ...tests].join(" OR ")})`, ...values);
  }
  if (filter.node !== undefined) add("node = ?", filter.node);
  if (filter.cluster !== undefined) add(IS_ABOUT_CLUSTER, filter.cluster);
  if (filter.correlationId !== undefined) add("correlation_id = ?", filter.correlationId);
  if (filter.sinceMs !== undefined) add("time_ms >= ?", filter.sinceMs);
  if (filter.untilMs !== undefined) add("time_ms < ?", filter.untilMs);
  if (filter.isLiveOnly) add("NOT is_late");
  return { sql: terms.join(" AND "), parameters };
}
