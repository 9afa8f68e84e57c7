import type { ClusterView } from "@pi-controller/clusters/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import type { NodeView } from "@pi-controller/schema";
import type { Link } from "@pi-controller/topology/contract";
import { formatPercent } from "../format/quantity.ts";

/** A Pi lowers its clock from about here. */
const THROTTLING_CELSIUS = 85;

export interface Gauge {
  readonly name: "CPU" | "Memory" | "Temperature";
  /** From 0 to 1. */
  readonly ratio: number;
  readonly text: string;
}

/** A node, with what the overview's picture says about it. */
export interface PicturedNode {
  readonly node: NodeView;
  /** Only what it measures, and only while that is current. */
  readonly gauges: readonly Gauge[];
  readonly place: { readonly cluster: string; readonly role: "server" | "agent" } | undefined;
  /** Whether it coordinates a running operation. */
  readonly isCoordinating: boolean;
}

export function picturedNode(
  node: NodeView,
  clusters: readonly Pick<ClusterView, "id" | "nodes">[],
  operations: readonly Pick<OperationView, "coordinator" | "endedAt">[],
): PicturedNode {
  const [place] = clusters.flatMap(({ id, nodes }) =>
    nodes.filter((each) => each.node === node.id).map(({ role }) => ({ cluster: id, role })),
  );
  const isCoordinating = operations.some(
    ({ coordinator, endedAt }) => coordinator === node.id && endedAt === null,
  );
  return { node, gauges: gaugesOf(node), place, isCoordinating: isCoordinating && !isAway(node) };
}

function gaugesOf({ metrics: { status, value } }: NodeView): Gauge[] {
  if (status !== "current" || value === null) return [];
  const { cpuUsage, memoryTotalBytes, memoryUsedBytes, temperatureCelsius: celsius } = value;
  const share = (name: Gauge["name"], ratio: number): Gauge => ({ name, ratio, text: formatPercent(ratio) });
  const heat = (degrees: number): Gauge => ({
    name: "Temperature",
    ratio: Math.max(0, Math.min(1, degrees / THROTTLING_CELSIUS)),
    text: `${Math.round(degrees)} °C`,
  });
  return [
    ...(cpuUsage === null ? [] : [share("CPU", cpuUsage)]),
    ...(memoryTotalBytes === 0 ? [] : [share("Memory", memoryUsedBytes / memoryTotalBytes)]),
    ...(celsius === null ? [] : [heat(celsius)]),
  ];
}

export function isAway({ membership: { state } }: NodeView): boolean {
  return state === "dead" || state === "left";
}

/** The links are surveyed far less often than the nodes' states arrive, so those of a node that has gone since are corrected. */
export function currentLinks(links: readonly Link[], nodes: readonly NodeView[]): Link[] {
  const away = new Set(nodes.filter(isAway).map(({ id }) => id));
  return links.map((link) =>
    away.has(link.from) || away.has(link.to) ? { ...link, state: "offline" } : link,
  );
}
