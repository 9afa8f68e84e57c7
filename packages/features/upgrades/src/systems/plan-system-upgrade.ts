import { concurrently, inBatches, type OperationPlan } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import { type NodeSystemView, UPGRADE_SUBJECT } from "../contract/index.ts";
import { fail, MAX_TURNS, namesOf, remarksOn, simulationRemarks, titleFor } from "../plan-upgrade.ts";

export interface SystemPlanOptions {
  /** The node that received the request. It goes last, so that its page stays available. */
  readonly self: NodeId;
  readonly nodes: readonly NodeSystemView[];
  /** The Debian release; by default each node keeps its own. */
  readonly release: string | undefined;
  /** Upgrades only this node. */
  readonly node: NodeId | undefined;
  readonly healthyWithinMs: number;
}

/**
 * Plans an upgrade in which all nodes build their new system first, and then restart into it one at a time.
 *
 * @throws MeshError FAILED_PRECONDITION, with advice, if no node can be upgraded
 */
export function systemUpgradePlan(options: SystemPlanOptions): OperationPlan {
  const { healthyWithinMs, node: only, release, self } = options;
  const nodes = options.nodes.filter(({ id }) => only === undefined || id === only);
  const able = nodes.filter(({ obstacle }) => obstacle === null);
  const present = able
    .filter(({ isAlive }) => isAlive)
    .toSorted((a, b) => Number(a.id === self) - Number(b.id === self));
  const away = able.filter(({ isAlive }) => !isAlive);
  const chosen = present.slice(0, MAX_TURNS);
  if (chosen.length === 0) {
    const reason = nodes.find(({ obstacle }) => obstacle !== null)?.obstacle;
    if (away.length > 0) fail(`All nodes that could be upgraded are down: ${namesOf(away)}`);
    fail(`No node's system can be upgraded from here. ${reason ?? "There is no such node"}`);
  }
  const to = release === undefined ? "Debian and the kernel" : `Debian to ${release}`;
  const input = { release: release ?? null, healthyWithinMs };
  const stepsOf = (name: string, action: string, title: (node: string) => string) =>
    chosen.map((node, index) => ({
      id: `${name}.${index + 1}`,
      node: node.id,
      action,
      input,
      title: titleFor([node], title(node.name)),
    }));
  const builds = stepsOf("make", "upgrades.make-system", (node) => `Build the new system on ${node}`);
  const restarts = stepsOf("restart", "upgrades.try-system", (node) => `Restart ${node} into the new system`);
  return {
    kind: "upgrades.start-systems",
    title: titleFor(chosen, `Upgrade ${to}`),
    subject: { type: "mesh", id: UPGRADE_SUBJECT },
    steps: inBatches([concurrently(builds), [restarts]]),
    remarks: [
      ...simulationRemarks(chosen),
      "Each node needs access to its package sources, and a few minutes to build the new system. It keeps running meanwhile.",
      "The nodes then restart one at a time. During a restart, pins go to their unpowered state and pods stop.",
      "A node that has no updates does not restart.",
      ...holdRemarks(chosen),
      ...remarksOn({ nodes, away, later: present.length - chosen.length }),
    ].map((remark) => remark.slice(0, 500)),
    access: { verb: "create", resource: "upgrades" },
    onFailure: "undo",
    onAway: "leave-out",
  };
}

/** One remark for each set of held packages, with the nodes that have it. */
function holdRemarks(nodes: readonly NodeSystemView[]): readonly string[] {
  const holding = nodes.filter(({ heldPackages }) => heldPackages.length > 0);
  const byPackages = Map.groupBy(holding, ({ heldPackages }) => heldPackages.join(", "));
  return [...byPackages].map(
    ([packages, those]) => `On hold on ${namesOf(those)}, and not upgraded: ${packages}.`,
  );
}
