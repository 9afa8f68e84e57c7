import {
  fieldError,
  type MeshError,
  type NodePage,
  type NodeQuery,
  type NodeView,
  typedLabelsSchema,
} from "@pi-controller/schema";
import * as z from "zod";

type SortKey = string | number | null;

const sortKeys: Readonly<Record<string, (node: NodeView) => SortKey>> = {
  name: (node) => node.name,
  state: (node) => node.membership.state,
  createdAt: (node) => node.createdAt,
  lastSeen: (node) => node.lastSeen,
  temperature: (node) => node.metrics.value?.temperatureCelsius ?? null,
  cpu: (node) => node.metrics.value?.cpuUsage ?? null,
  memory: (node) => {
    const sample = node.metrics.value;
    return sample === null || sample.memoryTotalBytes === 0
      ? null
      : sample.memoryUsedBytes / sample.memoryTotalBytes;
  },
};

/**
 * One page of the nodes that match.
 *
 * @throws MeshError INVALID_ARGUMENT when the cursor or the label selector cannot be read
 */
export function listNodes(nodes: readonly NodeView[], query: NodeQuery): NodePage {
  const matches = labelMatcher(query.label);
  const hasName = nameMatcher(nodes, query.name);
  const search = query.search?.toLowerCase();
  const found = nodes.filter(
    (node) =>
      (query.state === undefined || query.state.includes(node.membership.state)) &&
      (query.kind === undefined || node.kind === query.kind) &&
      hasName(node) &&
      (search === undefined || isCalled(node, search)) &&
      matches(node),
  );
  const { keyOf, compare } = ordering(query.sort);
  const ordered = found.map((node) => ({ node, position: [keyOf(node), node.id] as const }));
  ordered.sort((a, b) => compare(a.position, b.position));
  const after = parseCursor(query.cursor);
  const rest = after === undefined ? ordered : ordered.filter(({ position }) => compare(position, after) > 0);
  const page = rest.slice(0, query.limit);
  const last = page.at(-1);
  return {
    items: page.map(({ node }) => node),
    total: found.length,
    nextCursor: rest.length > page.length && last !== undefined ? formatCursor(last.position) : null,
  };
}

/** @param part a lower-case substring of the name or display name */
function isCalled({ name, displayName = "" }: NodeView, part: string): boolean {
  return name.includes(part) || displayName.toLowerCase().includes(part);
}

/** A node's sort position: its key, then its id to break ties. */
type Position = readonly [key: SortKey, id: string];

function ordering(sort: string) {
  const descending = sort.startsWith("-");
  const keyOf = sortKeys[descending ? sort.slice(1) : sort] ?? ((node: NodeView) => node.name);
  const compare = ([leftKey, leftId]: Position, [rightKey, rightId]: Position): number => {
    // Unknown values sort last in both directions.
    if (leftKey === null || rightKey === null) {
      return leftKey === rightKey ? compareKeys(leftId, rightId) : leftKey === null ? 1 : -1;
    }
    const order = compareKeys(leftKey, rightKey);
    return order === 0 ? compareKeys(leftId, rightId) : descending ? -order : order;
  };
  return { keyOf, compare };
}

function compareKeys(a: string | number, b: string | number): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** An exact match excludes partial ones, because programs take the first result and drive its pins. */
function nameMatcher(nodes: readonly NodeView[], name: string | undefined): (node: NodeView) => boolean {
  if (name === undefined) return () => true;
  const isTaken = nodes.some((node) => node.name === name);
  return isTaken ? (node) => node.name === name : (node) => node.name.includes(name);
}

export type Labelled = Pick<NodeView, "labels" | "labelTexts">;

/**
 * Parses a label selector such as `room=garden,pump`, whose terms must all match.
 *
 * @param selector undefined matches every node
 * @param field the name of the request field that holds the selector
 * @throws MeshError INVALID_ARGUMENT
 */
export function labelMatcher(selector: string | undefined, field = "label"): (node: Labelled) => boolean {
  if (selector === undefined) return () => true;
  const terms = selector.split(",").map((term) => {
    const [key = "", ...rest] = term.split("=");
    // Also rejects unsupported Kubernetes syntax such as key!=value, which would silently match nothing.
    if (rest.length > 1 || !typedLabelsSchema.safeParse({ [key]: rest[0] ?? "" }).success)
      throw invalid(field, "must be key=value or key, separated by commas");
    return { key, value: rest[0] };
  });
  return (node) =>
    terms.every(
      ({ key, value }) =>
        Object.hasOwn(node.labels, key) &&
        (value === undefined || node.labels[key] === value || node.labelTexts?.[key] === value),
    );
}

const positionSchema = z.tuple([z.union([z.string(), z.number(), z.null()]), z.string()]);

/** A cursor names the last node of a page, not a count: nodes that come and go do not shift the next page. */
function formatCursor(position: Position): string {
  return Buffer.from(JSON.stringify(position)).toString("base64url");
}

function parseCursor(cursor: string | undefined): Position | undefined {
  if (cursor === undefined) return undefined;
  try {
    return positionSchema.parse(JSON.parse(Buffer.from(cursor, "base64url").toString()));
  } catch {
    throw invalid("cursor", "must be the nextCursor of an earlier page");
  }
}

function invalid(field: string, message: string): MeshError {
  return fieldError(`Invalid query: ${field}`, field, message);
}
