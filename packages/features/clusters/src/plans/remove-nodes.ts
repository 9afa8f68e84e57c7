import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ClusterRecord } from "../records.ts";
import type { RemovalNotice } from "../removal-notices.ts";
import { type ClusterMember, quorumOf, remarksOnServers, serversOf } from "./members.ts";
import { drainStep, removalSteps } from "./shared-steps.ts";

export interface RemovalPlanOptions {
  readonly record: ClusterRecord;
  readonly members: readonly ClusterMember[];
  readonly leaving: ClusterMember;
  readonly drainTimeoutMs: number;
  readonly deleteVolumes: boolean;
  /** For a node that is offline: tells it of its removal when it is back. */
  readonly notice?: RemovalNotice | undefined;
}

/**
 * Plans removing a node: first its pods, then its etcd member, then K3s. An offline node is only deleted from the cluster.
 *
 * @throws MeshError FAILED_PRECONDITION if the cluster would not survive without it
 */
export function planRemoval(options: RemovalPlanOptions): OperationPlan {
  const { record, members, leaving, drainTimeoutMs, deleteVolumes, notice } = options;
  const { id, uid } = record;
  const { name, kubeName, role, isAlive } = leaving;
  const server = serverThatStays(id, members, leaving);
  const drain = drainStep(leaving, server, { timeoutMs: drainTimeoutMs, loneMayStay: false }, []);
  const preparations = role === "server" ? [drain, retireStep(leaving, [drain.id])] : [drain];
  const forget: PlannedStep = {
    id: `forget.${kubeName}`,
    node: server.node,
    action: "clusters.forget-node",
    input: { kubeName, role, ...(notice === undefined ? {} : { notice }) },
    title: `Remove ${name} from Kubernetes`,
    after: isAlive ? preparations.map((step) => step.id) : [],
  };
  const removals = removalSteps([leaving], { cluster: { id, uid }, deleteVolumes }, [forget.id]);
  const servers = serversOf(members).length;
  return {
    kind: "clusters.remove-node",
    title: `Remove ${name} from cluster ${id}`,
    subject: { type: "cluster", id },
    steps: isAlive ? [...preparations, forget, ...removals] : [forget],
    remarks: [
      ...(isAlive ? [] : remarksOnOfflineNode(leaving)),
      ...(role === "server" ? remarksOnServers(servers - 1, members.length - 1) : []),
    ],
    access: { verb: "update", resource: "clusters", name: id },
    onFailure: "undo",
  };
}

function retireStep({ kubeName, name, node }: ClusterMember, after: readonly string[]): PlannedStep {
  const title = `Keep K3s from restarting on ${name}`;
  return { id: `retire.${kubeName}`, node, action: "clusters.retire-server", input: {}, title, after };
}

function remarksOnOfflineNode({ name, role }: ClusterMember): readonly string[] {
  const stops = `${name} is down. When it comes back, it stops and disables K3s, and keeps its data and volumes.`;
  const token = `${name} still has the server token, which gives full access to the cluster. If you no longer control that machine, replace the token with pictl clusters rotate-tokens.`;
  return role === "server" ? [stops, token] : [stops];
}

/** Chooses a server that removes the leaving node, and stays itself. */
function serverThatStays(
  id: string,
  members: readonly ClusterMember[],
  leaving: ClusterMember,
): ClusterMember {
  const fail = (message: string) => new MeshError("FAILED_PRECONDITION", message);
  const servers = serversOf(members);
  const staying = servers.filter(({ node }) => node !== leaving.node);
  if (staying.length === 0) {
    throw fail(
      `${leaving.name} is the only server of cluster ${id}: delete the cluster, or add a server first`,
    );
  }
  const alive = staying.filter(({ isAlive }) => isAlive);
  const [first] = alive;
  const aliveNow = alive.length + (leaving.role === "server" && leaving.isAlive ? 1 : 0);
  if (first === undefined || aliveNow < quorumOf(servers.length)) {
    throw fail(
      `Too few servers of cluster ${id} are up to allow changes: start them first, or run pictl clusters recover ${id}`,
    );
  }
  if (alive.length < quorumOf(staying.length)) {
    const away = staying.filter(({ isAlive }) => !isAlive).map(({ name }) => name);
    throw fail(`Without ${leaving.name}, cluster ${id} would stop, because ${away.join(" and ")} is down`);
  }
  return first;
}

/** Plans removing a Kubernetes node that is not one of the cluster's nodes in the mesh. */
export function planUnknownRemoval({ id, uid }: ClusterRecord, name: string, server: NodeId): OperationPlan {
  // A name in Kubernetes can be longer than a title.
  const title = `Remove the unknown node ${name.slice(0, 100)} from cluster ${id}`;
  const input = { cluster: { id, uid }, name };
  return {
    kind: "clusters.remove-unknown-node",
    title,
    subject: { type: "cluster", id },
    steps: [{ id: "expel", node: server, action: "clusters.remove-unknown-node", input, title, after: [] }],
    remarks: [
      "Kubernetes replaces its pods without draining them first. Its volumes and their claims are kept.",
      `That machine can join again while it has a token. Stop K3s on it, or run pictl clusters rotate-tokens ${id}.`,
    ],
    access: { verb: "update", resource: "clusters", name: id },
    onFailure: "keep",
  };
}

export interface DeletionPlanOptions {
  readonly record: ClusterRecord;
  readonly members: readonly ClusterMember[];
  /** The node that deletes the cluster's record. */
  readonly self: NodeId;
  readonly selfName: string;
  readonly deleteVolumes: boolean;
}

/** Plans removing K3s from all online nodes, and then deleting the cluster's record. */
export function planDeletion(options: DeletionPlanOptions): OperationPlan {
  const { record, members, self, selfName, deleteVolumes } = options;
  const { id, uid } = record;
  const cluster = { id, uid };
  const present = members.filter(({ isAlive }) => isAlive);
  const away = members.filter(({ isAlive }) => !isAlive).map(({ name }) => name);
  const removals = removalSteps(present, { cluster, deleteVolumes }, []);
  const forget: PlannedStep = {
    id: "forget",
    node: self,
    action: "clusters.forget",
    input: { cluster },
    title: `Remove ${id} from the list of clusters on ${selfName}`,
    after: removals.map((step) => step.id),
  };
  return {
    kind: "clusters.delete",
    title: `Delete cluster ${id}`,
    subject: { type: "cluster", id },
    steps: [...removals, forget],
    remarks: [
      "All workloads of the cluster are stopped, and its Kubernetes objects are deleted.",
      ...(away.length === 0
        ? []
        : [
            `Down: ${away.join(", ")}. K3s stays on these nodes until they join another cluster or are reset. Their volumes are kept.`,
          ]),
    ],
    access: { verb: "delete", resource: "clusters", name: id },
    onFailure: "keep",
  };
}
