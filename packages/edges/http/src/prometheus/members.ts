// What every node derives in the same way from the list of members.
import type { NodeId, NodeView } from "@pi-controller/schema";

/** The members' names. Nodes that share one, as fresh Pis do, get the end of their ids added. */
export function nodeLabels(members: readonly NodeView[]): ReadonlyMap<NodeId, string> {
  const namesakes = Map.groupBy(members, ({ name }) => name);
  return new Map(
    members.map(({ id, name }) => [id, namesakes.get(name)?.length === 1 ? name : `${name}-${id.slice(-6)}`]),
  );
}

/** The live member with the lowest id reports the mesh-wide metrics. A mere suspicion does not move that role. */
export function isReporter(self: NodeId, members: readonly NodeView[]): boolean {
  return !members.some(({ id, membership }) => id < self && ["alive", "suspect"].includes(membership.state));
}
