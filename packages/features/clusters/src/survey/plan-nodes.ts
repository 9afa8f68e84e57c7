import { type NodeId, toNodeName } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { ClusterRecord } from "../records.ts";
import { type RangeUse, rangeFindings, unusableRangeFindings } from "./address-ranges.ts";
import type { Candidate, ChosenRole } from "./choose-roles.ts";
import { addressOf, findObstacles, type Intention } from "./find-obstacles.ts";
import { ingressFindings } from "./ingress-ports.ts";

export interface PlanNodesOptions
  extends Required<Omit<Intention, "role">>,
    Pick<ClusterRecord, "network" | "disable"> {
  readonly use: RangeUse;
  /** Of kube nodes that the cluster has already. */
  readonly takenKubeNames?: ReadonlySet<string>;
}

/** What each node is to become, with what stands in its way. */
export function planNodes(
  candidates: readonly Candidate[],
  roles: ReadonlyMap<NodeId, ChosenRole>,
  { datastore, disable, network, nowMs, takenKubeNames, use, version }: PlanNodesOptions,
): readonly PlannedNode[] {
  const taken = new Set(takenKubeNames);
  return candidates.map(({ node, name, facts }) => {
    const { role, reason } = roles.get(node) as ChosenRole;
    const kubeName = freeKubeName(name, node, taken);
    taken.add(kubeName);
    const findings = [
      ...findObstacles(facts, { role, version, nowMs, datastore }),
      ...ingressFindings(facts.busyPorts, disable),
      ...rangeFindings(facts, network, { use, nodeAddress: addressOf(facts) }),
      // Servers are the nodes that get both ranges.
      ...(use === "create" && role === "server" ? unusableRangeFindings(network) : []),
    ];
    if (kubeName !== name) {
      const message = `Another node is also called ${name}: this one is called ${kubeName} in Kubernetes`;
      findings.push({ kind: "repair", message, advice: null });
    }
    return { node, name, kubeName, role, reason, findings };
  });
}

/** Kubernetes refuses a second node of one name; in a mesh two can be called the same, as after a partition. */
function freeKubeName(name: string, node: NodeId, taken: ReadonlySet<string>): string {
  if (!taken.has(name)) return name;
  // Ids start alike and end at random.
  return `${name.slice(0, 50).replace(/-+$/, "")}-${toNodeName(node.slice(-8))}`;
}

/**
 * What the time is: the median of all clocks that can be right. One that is wrong is outvoted, in whichever direction.
 *
 * @param clocksMs wall clocks of nodes, read at about the same time, in ms since 1970
 * @param notBeforeMs when this program was built
 * @returns undefined when no clock can be right
 */
export function believedTime(clocksMs: readonly number[], notBeforeMs: number): number | undefined {
  const possible = clocksMs.filter((ms) => ms >= notBeforeMs).sort((a, b) => a - b);
  return possible[Math.floor((possible.length - 1) / 2)];
}
