// Chooses an app's nodes in two steps, so that the caller can ask the candidates for their plans in between.
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AppRequest, NodePlan } from "../contract/index.ts";
import type { AppRecord } from "../records.ts";
import { listed } from "./facts.ts";

export interface Member {
  readonly id: NodeId;
  readonly name: string;
  readonly isAlive: boolean;
}

export interface Candidates {
  /** Whether the app runs on all of the nodes, or on the best one. */
  readonly choose: "all" | "best";
  /** The nodes to ask for a plan. */
  readonly nodes: readonly NodeId[];
  /** Nodes that have the labels but are down. Those that have a copy keep it. */
  readonly pending: readonly NodeId[];
  /** The selector for the app's record. */
  readonly labels: string | null;
  readonly remarks: readonly string[];
}

export interface Offer {
  readonly plan: NodePlan;
  readonly availableMemoryBytes: number;
}

/**
 * Finds the nodes on which an app may run. An app stays with its data, even after it was deleted, unless the request says otherwise.
 *
 * @param matcher parses a label selector
 * @throws MeshError INVALID_ARGUMENT or NOT_FOUND for a bad request; FAILED_PRECONDITION if no node can be asked, or the
 * request would leave the app's data behind
 */
export function findCandidates<Node extends Member>(
  request: Pick<AppRequest, "name" | "node" | "labels">,
  record: Pick<AppRecord, "state" | "labels" | "instances"> | undefined,
  members: readonly Node[],
  matcher: (labels: string) => (node: Node) => boolean,
): Candidates {
  const { name, node } = request;
  if (node !== undefined && request.labels !== undefined) {
    const fields = [{ field: "labels", message: "must not be given together with node" }];
    throw new MeshError("INVALID_ARGUMENT", "Give either a node or labels, not both.", { fields });
  }
  const holders = members.filter(({ id }) => record?.instances.some((instance) => instance.node === id));
  const isDeployed = record !== undefined && record.state !== "deleted";
  const labels = node === undefined ? (request.labels ?? record?.labels ?? null) : null;
  const chosen =
    labels !== null
      ? members.filter(matcher(labels))
      : node === undefined
        ? holders
        : members.filter(({ id }) => id === node);
  if (chosen.length === 0) {
    if (node !== undefined) throw new MeshError("NOT_FOUND", `The mesh has no node ${node}.`);
    if (labels !== null) throw refused(`No node has the labels ${labels}.`);
    if (isDeployed)
      throw refused(
        `The node of ${name} has left the mesh. Restore the app with: pictl apps restore ${name} NODE`,
      );
    const nodes = members.filter(({ isAlive }) => isAlive).map(({ id }) => id);
    return { choose: "best", nodes, labels, pending: [], remarks: [] };
  }
  const left = holders.filter((holder) => !chosen.includes(holder));
  if (isDeployed && left.length > 0 && left.length === holders.length)
    throw refused(`${name} has its data on ${namesOf(left)}. Move it with: pictl apps move ${name} NODE`);
  const down = chosen.filter(({ isAlive }) => !isAlive);
  const areDown = `${namesOf(down)} ${down.length === 1 ? "is" : "are"} down`;
  if (down.length === chosen.length) throw refused(`${name} cannot be deployed, because ${areDown}.`);
  return {
    choose: "all",
    nodes: chosen.filter(({ isAlive }) => isAlive).map(({ id }) => id),
    pending: down.map(({ id }) => id),
    labels,
    remarks: [
      ...(down.length > 0 ? [`${areDown}. An upgraded node deploys the app by itself when it returns.`] : []),
      ...(left.length > 0 ? [`${name} will no longer run on ${namesOf(left)}. Its data stays there.`] : []),
    ],
  };
}

/**
 * Picks from the candidates' plans. The best node is the one with the most available memory among those that accept the app.
 *
 * @returns the plans of the chosen nodes, or of all that were tried if the app is not accepted
 */
export function choosePlans(
  { choose }: Pick<Candidates, "choose">,
  offers: readonly Offer[],
): { isAccepted: boolean; nodes: NodePlan[] } {
  const nodes = offers.map(({ plan }) => plan);
  const fitting = offers.filter(({ plan }) => plan.refusals.length === 0);
  const [best] = fitting.sort(
    (one, other) =>
      other.availableMemoryBytes - one.availableMemoryBytes || (one.plan.node < other.plan.node ? -1 : 1),
  );
  if (best === undefined) return { isAccepted: false, nodes };
  return choose === "best"
    ? { isAccepted: true, nodes: [best.plan] }
    : { isAccepted: fitting.length === offers.length, nodes };
}

const namesOf = (nodes: readonly Member[]): string => listed(nodes.map(({ name }) => name));
const refused = (message: string): MeshError => new MeshError("FAILED_PRECONDITION", message);
