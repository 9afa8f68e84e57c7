import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { SavedCluster } from "../ports.ts";
import type { ClusterRecord } from "../records.ts";
import { ENTER } from "../steps/change-record.ts";
import { type ClusterMember, remarksOnServers, serversOf } from "./members.ts";
import { entrySteps, joinSteps } from "./shared-steps.ts";

export interface RestorePlanOptions {
  /** As it will be. */
  readonly record: ClusterRecord;
  /** As the mesh knows it; undefined when it was deleted. */
  readonly former: ClusterRecord | undefined;
  /** Nodes that it still has. */
  readonly members: readonly ClusterMember[];
  readonly nodes: readonly PlannedNode[];
  /** The server that gets the data. */
  readonly first: PlannedNode;
  readonly saved: Pick<SavedCluster, "id" | "madeAt">;
  readonly timeFrom: readonly NodeId[];
}

/**
 * Looks at the backup before anything is removed, and removes what is left of the cluster before anything is started: there
 * are never two clusters from one.
 *
 * @throws MeshError FAILED_PRECONDITION while a server of the cluster is away, and may be running
 */
export function planRestore(options: RestorePlanOptions): OperationPlan {
  const { first, former, members, nodes, record, saved, timeFrom } = options;
  const { datastore, disable, id, network, uid, version } = record;
  const away = serversOf(members).filter(({ isAlive }) => !isAlive);
  if (away.length > 0) {
    const names = away.map(({ name }) => name).join(", ");
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${names} cannot be reached, and may still run cluster ${id}: turn it on, or remove it from the mesh if it is gone for good`,
    );
  }
  const cluster = { id, uid };
  const check: PlannedStep = {
    id: "check",
    node: first.node,
    action: "clusters.check-backup",
    input: { cluster: id, backup: saved.id },
    title: `Check the backup of ${id} on ${first.name}`,
    after: [],
  };
  const present = members.filter(({ isAlive }) => isAlive);
  const agents = present.filter(({ role }) => role === "agent").map(({ kubeName }) => `remove.${kubeName}`);
  const removals = present.map(
    ({ kubeName, name, node, role }): PlannedStep => ({
      id: `remove.${kubeName}`,
      node,
      action: "clusters.remove",
      input: { cluster: { id, uid: former?.uid ?? uid } },
      title: `Remove K3s from ${name}`,
      after: ["check", ...(role === "server" ? agents : [])],
    }),
  );
  const enter: PlannedStep = {
    id: "enter",
    node: first.node,
    action: ENTER,
    input: { record, ...(former === undefined ? {} : { replaces: former.uid, former }) },
    title: `Add ${id} to the list of clusters`,
    after: ["check", ...removals.map((step) => step.id)],
  };
  const others = nodes.filter((node) => node !== first);
  const restore = `restore.${first.kubeName}`;
  return {
    kind: "clusters.restore",
    title: `Restore cluster ${id}`,
    subject: { type: "cluster", id },
    steps: [
      check,
      ...removals,
      enter,
      ...entrySteps(nodes, { cluster, version, timeFrom, after: ["enter"] }),
      {
        id: restore,
        node: first.node,
        action: "clusters.restore",
        input: {
          cluster,
          version,
          settings: { network, disable },
          etcd: datastore === "etcd",
          backup: saved.id,
        },
        title: `Restore the data of ${id} on ${first.name}`,
        after: [`fetch.${first.kubeName}`, ...others.map(({ kubeName }) => `prepare.${kubeName}`)],
      },
      ...joinSteps(others, {
        cluster,
        version,
        servers: [first.node],
        clusterStays: false,
        after: [restore],
      }),
    ],
    remarks: [
      `The cluster will be as it was on ${saved.madeAt.slice(0, 16).replace("T", " at ")} (UTC).`,
      ...(present.length === 0
        ? []
        : [`All that was changed in it since is lost. It is removed from ${present.length} nodes first.`]),
      "Data in volumes of pods is not in a backup.",
      ...remarksOnServers(nodes.filter(({ role }) => role === "server").length, nodes.length),
    ],
    access:
      present.length === 0
        ? { verb: "create", resource: "clusters" }
        : { verb: "delete", resource: "clusters", name: id },
    onFailure: "undo",
  };
}
