// Finds nodes by name, and describes them in few tokens.
import { listNodes } from "@pi-controller/nodes/contract";
import { MeshError, type MetricsSample, membershipStateLabels, type NodeView } from "@pi-controller/schema";
import * as z from "zod";
import type { Mesh } from "../mesh.ts";

/** The largest page of nodes, which is more than a mesh has. */
export const ALL_NODES = { limit: 500 } as const;
const MAX_SUGGESTIONS = 20;
/** At this temperature, the firmware starts to throttle the processor. */
const HOT_CELSIUS = 80;
const FULL_PERCENT = 90;

export const nodeField = z.string().max(128).describe("Node name");

export async function allNodes(mesh: Mesh): Promise<readonly NodeView[]> {
  return (await mesh.call(listNodes, ALL_NODES)).items;
}

/**
 * @param text an id, a name or a display name, in any case
 * @throws MeshError NOT_FOUND with the names that exist; INVALID_ARGUMENT if several nodes match
 */
export function nodeCalled(text: string, nodes: readonly NodeView[]): NodeView {
  const wanted = text.trim().toLowerCase();
  const matches = nodes.filter(({ displayName, id, name }) =>
    [id, name, displayName].some((each) => each?.toLowerCase() === wanted),
  );
  const [found, another] = matches;
  if (another !== undefined) {
    const ids = matches.map(({ id }) => id).join(", ");
    throw new MeshError(
      "INVALID_ARGUMENT",
      `Several nodes are called ${text}; give one of their ids: ${ids}`,
    );
  }
  if (found !== undefined) return found;
  const names = nodes.slice(0, MAX_SUGGESTIONS).map(({ name }) => name);
  throw new MeshError("NOT_FOUND", `There is no node called ${text}. Nodes include: ${names.join(", ")}`);
}

export async function findNode(mesh: Mesh, text: string): Promise<NodeView> {
  return nodeCalled(text, await allNodes(mesh));
}

export function nodeSummary(node: NodeView) {
  const { activity, board, displayName, labels, membership, metrics, name } = node;
  const problems = problemsOf(node);
  return {
    name,
    displayName,
    state: activity ?? membership.state,
    problems: problems.length > 0 ? problems : undefined,
    ...(metrics.value === null ? { lastSeen: node.lastSeen } : readingsOf(metrics.value)),
    labels: Object.entries(labels).map(([key, value]) => `${key}=${value}`),
    simulated: board?.simulated === true ? true : undefined,
  };
}

export function readingsOf(sample: MetricsSample) {
  return {
    celsius: sample.temperatureCelsius,
    cpuPercent: percent(sample.cpuUsage, 1),
    memoryPercent: percent(sample.memoryUsedBytes, sample.memoryTotalBytes),
    diskPercent: percent(sample.diskUsedBytes, sample.diskTotalBytes),
  };
}

/** A node's current problems, in a few words each. */
export function problemsOf({ activity, kind, machines, membership, metrics }: NodeView): string[] {
  const sample = metrics.value;
  const readings = sample === null ? undefined : readingsOf(sample);
  const checks = {
    [membership.state === "unknown" ? "not seen yet" : membershipStateLabels[membership.state]]:
      kind === "peer" && membership.state !== "alive" && activity === undefined,
    hot: (readings?.celsius ?? 0) >= HOT_CELSIUS,
    throttled: sample?.throttling?.throttled ?? false,
    "under-voltage": sample?.throttling?.underVoltage ?? sample?.underVoltage ?? false,
    "memory almost full": (readings?.memoryPercent ?? 0) >= FULL_PERCENT,
    "disk almost full": (readings?.diskPercent ?? 0) >= FULL_PERCENT,
    "several machines share its identity": machines !== undefined,
  };
  return Object.entries(checks).flatMap(([problem, applies]) => (applies ? [problem] : []));
}

function percent(part: number | null, whole: number | null): number | null {
  return part === null || whole === null || whole === 0 ? null : Math.round((100 * part) / whole);
}
