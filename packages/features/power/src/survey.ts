import type { FeatureContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import { type NodeSelection, POWER_SUBJECT } from "./contract/index.ts";
import { inspectNode } from "./inspect.ts";

export interface SurveyComponents extends Pick<FeatureContext, "calls"> {
  readonly roster: Pick<FeatureContext["roster"], "list">;
  readonly nodes: Pick<FeatureContext["nodes"], "all" | "isAlive">;
  readonly operations: Pick<FeatureContext["operations"], "list">;
  /** Why each protected node is protected. */
  readonly reasons: ReadonlyMap<NodeId, string>;
}

interface NamedNode {
  readonly id: NodeId;
  readonly name: string;
}

export interface ReadyNode extends NamedNode {
  readonly bootId: string;
  readonly pins: number;
  readonly pods: number | null;
}

export interface SkippedNode extends NamedNode {
  readonly reason: string;
}

export interface Survey {
  readonly ready: readonly ReadyNode[];
  readonly skipped: readonly SkippedNode[];
}

const ANSWER_WITHIN_MS = 4_000;

/**
 * Finds out which of the selected nodes can go down now, and why the others cannot.
 *
 * @throws MeshError INVALID_ARGUMENT unless exactly one way to select is used; NOT_FOUND if a node or label is unknown
 */
export async function surveyNodes(
  components: SurveyComponents,
  selection: NodeSelection,
  call: CallContext,
): Promise<Survey> {
  const { nodes, operations, reasons } = components;
  const selected = selectNodes(components, selection);
  const busyNodes = findBusyNodes(operations);
  const reasonToSkip = (id: NodeId): string | undefined => {
    const protection = reasons.get(id);
    if (protection !== undefined) return protection === "" ? "protected" : `protected (${protection})`;
    if (!nodes.all().includes(id)) return "does not run Pi-Controller";
    if (!nodes.isAlive(id)) return "down";
    return busyNodes.has(id) ? `busy with “${busyNodes.get(id)}”` : undefined;
  };
  const results = await Promise.all(
    selected.map(async ({ id, name }) => {
      const reason = reasonToSkip(id);
      return reason === undefined ? inspect(components, { id, name }, call) : { id, name, reason };
    }),
  );
  return {
    ready: results.filter((node) => "bootId" in node),
    skipped: results.filter((node) => "reason" in node),
  };
}

function selectNodes(
  { roster }: SurveyComponents,
  { all = false, labels, nodes = [] }: NodeSelection,
): readonly NamedNode[] {
  if ([nodes.length > 0, labels !== undefined, all].filter(Boolean).length !== 1) {
    throw fieldError(
      "Invalid selection",
      "nodes",
      "select nodes in exactly one way: by name, by label, or all",
    );
  }
  const found = roster.list({ label: labels, limit: Number.POSITIVE_INFINITY, sort: "name" }).items;
  if (labels !== undefined && found.length === 0)
    throw new MeshError("NOT_FOUND", `No node matches ${labels}`);
  if (nodes.length === 0) return found;
  return [...new Set(nodes)].map((id) => {
    const node = found.find((each) => each.id === id);
    if (node === undefined) throw new MeshError("NOT_FOUND", `Node ${id} not found`);
    return node;
  });
}

/** @returns for each node that takes part in another running operation, such as an upgrade, that operation's title */
function findBusyNodes(operations: SurveyComponents["operations"]): ReadonlyMap<NodeId, string> {
  const others = (["running", "undoing"] as const)
    .flatMap((state) => operations.list({ state, limit: 200 }).items)
    .filter(({ subject }) => !(subject.type === "mesh" && subject.id === POWER_SUBJECT));
  return new Map(others.flatMap(({ steps, title }) => steps.map(({ node }) => [node, title] as const)));
}

async function inspect(
  { calls }: SurveyComponents,
  node: NamedNode,
  call: CallContext,
): Promise<ReadyNode | SkippedNode> {
  try {
    const { blocker, bootId, ...load } = await calls.call(
      inspectNode,
      { node: node.id },
      { ...call, timeoutMs: ANSWER_WITHIN_MS },
    );
    if (blocker) return { ...node, reason: `blocked by ${blocker}` };
    return bootId === null ? { ...node, reason: "has no root helper" } : { ...node, ...load, bootId };
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    const isRefused = error.code === "UNAUTHENTICATED" || error.code === "PERMISSION_DENIED";
    return { ...node, reason: `${isRefused ? "refused" : "did not respond"} (${error.message})` };
  }
}
