import { type OperationPlan, oneAtATime, type Step } from "@pi-controller/operations";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { POWER_SUBJECT, type PowerAction, type PowerPlan } from "./contract/index.ts";
import type { ClustersPort } from "./ports.ts";
import type { SkippedNode, Survey } from "./survey.ts";

export interface PlanOptions extends Survey {
  readonly action: PowerAction;
  /** The node that the user is connected to. It goes last, so that the user can watch the others. */
  readonly self: NodeId;
  readonly clusters: Omit<ClustersPort, "countOwnPods">;
}

export interface Plan extends PowerPlan {
  readonly action: PowerAction;
  /** In the order in which they run. */
  readonly steps: readonly Step[];
}

const verbs: Readonly<Record<PowerAction, string>> = { restart: "Restart", shutdown: "Shut down" };

/** Decides the order of the nodes, and the steps for each. Changes nothing. */
export function createPlan({ action, clusters, ready, self, skipped }: PlanOptions): Plan {
  const ordered = ready.toSorted((a, b) => Number(a.id === self) - Number(b.id === self));
  const ids = new Set(ordered.map(({ id }) => id));
  const turns = ordered.map(({ bootId, ...node }, index) => {
    const { id, name } = node;
    const clusterSteps = action === "restart" ? clusters.planRestart(id) : clusters.planShutdown(id, ids);
    const { before = [], after = [], remarks = [] } = clusterSteps ?? {};
    const title = `${verbs[action]} ${name}`;
    const others = action === "shutdown" && id === self ? [...ids].filter((other) => other !== self) : [];
    const step = {
      id: `${action}.${index + 1}`,
      node: id,
      action: `power.${action}`,
      input: { bootId, ...(others.length > 0 && { waitsFor: others }) },
      title,
    };
    return {
      node: { ...node, cluster: clusters.clusterOf(id) ?? null, isDrained: before.length > 0 },
      steps: [...before, step, ...after],
      remarks,
    };
  });
  const remarks = new Set([
    ...turns.flatMap((turn) => turn.remarks),
    ...generalRemarks(action, ordered, self),
  ]);
  return {
    action,
    title: `${verbs[action]} ${ordered.length === 1 ? ordered[0]?.name : `${ordered.length} nodes`}`,
    nodes: turns.map(({ node }) => node),
    skipped: [...skipped],
    remarks: [...remarks],
    steps: turns.flatMap(({ steps }) => steps),
  };
}

function generalRemarks(action: PowerAction, nodes: Survey["ready"], self: NodeId): readonly string[] {
  const remarks: string[] = [];
  const own = nodes.find(({ id }) => id === self);
  if (nodes.some(({ pins }) => pins > 0))
    remarks.push(
      "Outputs go to their safe states first. While a Pi is down, a relay can switch on: GPIO2 to 8 are pulled high, and the others low.",
    );
  if (own !== undefined)
    remarks.push(`You are connected to ${own.name}, and lose the connection when it goes down.`);
  if (action === "shutdown" && nodes.length > 0)
    remarks.push(
      "A node begins to shut down ten seconds after its step. Unplug it only when its activity light has stopped flashing.",
      "A node stays off until you unplug it and plug it in again.",
    );
  return remarks;
}

/**
 * Turns a plan into an operation in which each step waits for the one before.
 *
 * @throws MeshError FAILED_PRECONDITION if all selected nodes are skipped
 */
export function toOperation({ action, remarks, skipped, steps, title }: Plan): OperationPlan {
  if (steps.length === 0) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `All selected nodes are skipped. ${describeSkipped(skipped).join(" ")}`,
    );
  }
  return {
    kind: `power.${action}`,
    title,
    subject: { type: "mesh", id: POWER_SUBJECT },
    steps: oneAtATime(steps),
    // These are the limits of an operation's record.
    remarks: [...remarks, ...describeSkipped(skipped)].slice(0, 200).map((remark) => remark.slice(0, 500)),
    access: { verb: "create", resource: "power" },
    // Uncordons a node that was drained but did not go down.
    onFailure: "undo",
  };
}

function describeSkipped(skipped: readonly SkippedNode[]): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)].map(
    ([reason, nodes]) => `Skipped ${nodes.map(({ name }) => name).join(", ")}: ${reason}.`,
  );
}
