import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { ClusterRecord } from "../records.ts";
import { type ClusterMember, quorumOf, remarksOnServers, serversOf } from "./members.ts";
import { entrySteps, joinSteps, snapshotStep } from "./shared-steps.ts";

export interface AdditionPlanOptions {
  readonly record: ClusterRecord;
  readonly members: readonly ClusterMember[];
  readonly nodes: readonly PlannedNode[];
  readonly timeFrom: readonly NodeId[];
  /** The name of the snapshot that is taken before the data moves from SQLite to etcd. */
  readonly snapshot: string;
}

/**
 * Plans adding nodes to a cluster. Before a second server joins, the first one migrates its data to etcd.
 *
 * @throws MeshError FAILED_PRECONDITION if too few servers are online
 */
export function planAddition(options: AdditionPlanOptions): OperationPlan {
  const { record, members, nodes, timeFrom, snapshot } = options;
  const { id, uid, version, datastore, network, disable } = record;
  const cluster = { id, uid };
  const servers = serversOf(members);
  const alive = servers.filter(({ isAlive }) => isAlive);
  const [first] = alive;
  if (first === undefined || alive.length < quorumOf(servers.length)) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Only ${alive.length} of ${servers.length} servers of cluster ${id} are up: too few to add a node`,
    );
  }
  const newServers = nodes.filter(({ role }) => role === "server").length;
  const down = servers.find(({ isAlive }) => !isAlive);
  if (newServers > 0 && down !== undefined) {
    const message = `etcd accepts no new server while ${down.name} is down: start it, or remove or replace it first`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const growth: PlannedStep[] = [];
  if (newServers > 0 && datastore === "sqlite") {
    const { node, name, kubeName } = first;
    // The migration is irreversible, so it waits until the new nodes are ready to join.
    const after = nodes.map((it) => `fetch.${it.kubeName}`);
    growth.push(
      snapshotStep(id, first, snapshot, after),
      {
        id: `etcd.${kubeName}`,
        node,
        action: "clusters.move-to-etcd",
        input: { cluster, version, settings: { network, disable }, snapshot },
        title: `Move the data of ${id} to etcd on ${name}`,
        after: ["snapshot"],
      },
      {
        id: "note",
        node,
        action: "clusters.note",
        input: { cluster, datastore: "etcd" },
        title: `Record that ${id} uses etcd`,
        after: [`etcd.${kubeName}`],
      },
    );
  }
  const joining = joinSteps(nodes, {
    cluster,
    version,
    servers: alive.map(({ node }) => node),
    clusterStays: true,
    template: record.template,
    after: growth.slice(-1).map((step) => step.id),
  });
  return {
    kind: "clusters.add-nodes",
    title: `Add ${nodes.length === 1 ? nodes[0]?.name : `${nodes.length} nodes`} to cluster ${id}`,
    subject: { type: "cluster", id },
    steps: [...entrySteps(nodes, { cluster, version, timeFrom, after: [] }), ...growth, ...joining],
    remarks: [
      ...(record.template === undefined
        ? []
        : [`New nodes get the cluster's template ${record.template.name}.`]),
      ...(growth.length > 0 ? [NO_WAY_BACK] : []),
      ...(newServers > 0 ? remarksOnServers(servers.length + newServers, members.length + nodes.length) : []),
    ],
    access: { verb: "update", resource: "clusters", name: id },
    onFailure: "undo",
  };
}

const NO_WAY_BACK =
  "The cluster moves its data from SQLite to etcd, which cannot be undone. Its API is unavailable for about a minute; pods keep running.";
