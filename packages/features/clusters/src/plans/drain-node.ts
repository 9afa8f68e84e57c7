import type { OperationPlan } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import { type ClusterMember, serversOf } from "./members.ts";
import { drainStep } from "./shared-steps.ts";

export interface DrainPlanOptions {
  readonly cluster: string;
  readonly members: readonly ClusterMember[];
  readonly member: ClusterMember;
  readonly timeoutMs: number;
  /** Whether pods without a controller may stay. */
  readonly ignoreUnmanaged: boolean;
}

/**
 * Plans a drain for maintenance. The cordon is a step of its own, so that it belongs to the user and no operation lifts it.
 *
 * @throws MeshError FAILED_PRECONDITION if the node or all servers are offline
 */
export function planDrain(options: DrainPlanOptions): OperationPlan {
  const { cluster, ignoreUnmanaged, member, members, timeoutMs } = options;
  const { kubeName, name } = member;
  if (!member.isAlive) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${name} is down, so its pods cannot be stopped: cordon it instead`,
      { reason: "NODE_DOWN" },
    );
  }
  const others = members.filter(({ isAlive, node }) => isAlive && node !== member.node);
  const [server] = serversOf([...others, member]);
  if (server === undefined) {
    throw new MeshError("FAILED_PRECONDITION", `All servers of cluster ${cluster} are down`);
  }
  return {
    kind: "clusters.drain",
    title: `Drain ${name}`,
    subject: { type: "cluster", id: cluster },
    steps: [
      {
        id: "cordon",
        node: server.node,
        action: "clusters.cordon",
        input: { kubeName },
        title: `Keep new pods off ${name}`,
        after: [],
      },
      drainStep(member, server, { timeoutMs, loneMayStay: ignoreUnmanaged }, ["cordon"]),
    ],
    remarks: [
      others.length === 0
        ? `No other node is up, so the pods of ${name} stop until you uncordon it.`
        : `Pods that need a volume of ${name} cannot move, and stop until you uncordon it. So do pods that use its pins or buses, unless they have asked for those of any Pi.`,
      "Files in emptyDir volumes are lost. Pods of DaemonSets keep running, and pin objects keep their pins.",
    ],
    access: { verb: "update", resource: "clusters", name: cluster },
    onFailure: "keep",
  };
}
