import { type MembershipState, membershipStateSchema, type NodeView } from "@pi-controller/schema";

/** What of the nodes is shown: all that match `search`, in one of `states`; no state chosen means all. */
export interface NodeFilter {
  readonly search: string;
  readonly state: MembershipState | null;
}

/**
 * Does the node match? Every word of the search must be found somewhere in its name, id, addresses, model or
 * labels (as `key=value`), whatever the case.
 */
export function matchesFilter(node: NodeView, filter: NodeFilter): boolean {
  if (filter.state !== null && node.membership.state !== filter.state) return false;
  const words = filter.search.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return true;
  const labels = Object.entries({ ...node.labels, ...node.labelTexts }).map(
    ([key, value]) => `${key}=${value}`,
  );
  const text = [
    node.name,
    node.displayName ?? "",
    node.id,
    node.address ?? "",
    node.board?.model ?? "",
    ...node.addresses,
    ...labels,
  ]
    .join("\n")
    .toLowerCase();
  return words.every((word) => text.includes(word));
}

export function countStates(nodes: readonly NodeView[]): Readonly<Record<MembershipState, number>> {
  const counts = { alive: 0, suspect: 0, dead: 0, left: 0, unknown: 0 };
  for (const node of nodes) counts[node.membership.state] += 1;
  return counts;
}

/** Reads a state out of an address bar; null when it is none. */
export function parseState(text: string | null): MembershipState | null {
  return membershipStateSchema.safeParse(text).data ?? null;
}

export const nodeColumns = ["name", "state", "model", "lastSeen", "temperature", "cpu", "memory"] as const;
export type NodeColumn = (typeof nodeColumns)[number];

export interface NodeOrder {
  readonly column: NodeColumn;
  readonly descending: boolean;
}

/** States in the order in which an operator wants to see them: what needs attention first. */
const stateRank: Readonly<Record<MembershipState, number>> = {
  dead: 0,
  suspect: 1,
  unknown: 2,
  left: 3,
  alive: 4,
};

/**
 * The nodes in the given order. A node of which the value is not known now comes last in either direction:
 * an old temperature says nothing about which Pi is hot. Equal ones are ordered by name.
 */
export function sortNodes(nodes: readonly NodeView[], order: NodeOrder): NodeView[] {
  const direction = order.descending ? -1 : 1;
  return [...nodes].sort((left, right) => {
    const leftKey = sortKeys[order.column](left);
    const rightKey = sortKeys[order.column](right);
    if (leftKey === null || rightKey === null) {
      return Number(leftKey === null) - Number(rightKey === null) || byName(left, right);
    }
    return direction * compareKeys(leftKey, rightKey) || byName(left, right);
  });
}

const sortKeys: Readonly<Record<NodeColumn, (node: NodeView) => string | number | null>> = {
  name: (node) => node.name,
  state: (node) => stateRank[node.membership.state],
  model: (node) => node.board?.model ?? null,
  // Ascending puts the one heard most recently first, as its age is the smallest.
  lastSeen: (node) => (node.lastSeen === null ? null : -Date.parse(node.lastSeen)),
  temperature: (node) => currentSample(node)?.temperatureCelsius ?? null,
  cpu: (node) => currentSample(node)?.cpuUsage ?? null,
  memory: (node) => {
    const sample = currentSample(node);
    return sample !== null && sample.memoryTotalBytes > 0
      ? sample.memoryUsedBytes / sample.memoryTotalBytes
      : null;
  },
};

function currentSample({ metrics }: NodeView) {
  return metrics.status === "current" ? metrics.value : null;
}

function compareKeys(left: string | number, right: string | number): number {
  if (typeof left === "string" && typeof right === "string") return collator.compare(left, right);
  return Number(left) - Number(right);
}

function byName(left: NodeView, right: NodeView): number {
  return collator.compare(left.name, right.name);
}

/** Numbers inside names count as numbers: `pi-2` comes before `pi-10`. */
const collator = new Intl.Collator("en", { numeric: true });

/** Reads an order written as a field name, with `-` in front for descending; null when it is not one. */
export function parseNodeOrder(text: string | null): NodeOrder | null {
  if (text === null) return null;
  const descending = text.startsWith("-");
  const column = nodeColumns.find((name) => name === (descending ? text.slice(1) : text));
  return column === undefined ? null : { column, descending };
}

/** Writes an order so that `parseNodeOrder` reads it back. */
export function formatNodeOrder(order: NodeOrder): string {
  return `${order.descending ? "-" : ""}${order.column}`;
}
