import type { OperationPlan } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { ClusterRecord } from "../records.ts";
import { ENTER, enteringSchema } from "../steps/change-record.ts";
import type { Candidate } from "../survey/choose-roles.ts";
import { remarksOnServers } from "./members.ts";
import { entrySteps, joinSteps } from "./shared-steps.ts";

export const CREATE = "clusters.create";

export interface CreationPlanOptions {
  readonly record: ClusterRecord;
  /** What a failed creation has left under this name. */
  readonly leftOver?: ClusterRecord | undefined;
  /** With the servers in the order in which they start. */
  readonly nodes: readonly PlannedNode[];
  readonly architectures: ReadonlySet<Candidate["facts"]["architecture"]>;
  readonly timeFrom: readonly NodeId[];
}

/** All nodes are prepared before the first one starts K3s: what cannot be, shows while nothing has to be taken back. */
export function planCreation(options: CreationPlanOptions): OperationPlan {
  const { record, leftOver, nodes, architectures, timeFrom } = options;
  const { id, uid, version, network, disable, datastore } = record;
  const cluster = { id, uid };
  const first = nodes.find(({ role }) => role === "server") as PlannedNode;
  const others = nodes.filter((node) => node !== first);
  const start = `start.${first.kubeName}`;
  const steps = [
    {
      id: "enter",
      node: first.node,
      action: ENTER,
      input: { record, ...(leftOver === undefined ? {} : { replaces: leftOver.uid }) },
      title: `Add ${id} to the list of clusters`,
      after: [],
    },
    ...entrySteps(nodes, { cluster, version, timeFrom, after: ["enter"] }),
    {
      id: start,
      node: first.node,
      action: "clusters.start",
      input: { cluster, version, settings: { network, disable }, etcd: datastore === "etcd" },
      title: `Start Kubernetes on ${first.name}`,
      after: [`fetch.${first.kubeName}`, ...others.map(({ kubeName }) => `prepare.${kubeName}`)],
    },
    ...joinSteps(others, { cluster, version, servers: [first.node], clusterStays: false, after: [start] }),
  ];
  return {
    kind: CREATE,
    title: `Create cluster ${id}`,
    subject: { type: "cluster", id },
    steps,
    remarks: [
      ...remarksOnServers(nodes.filter(({ role }) => role === "server").length, nodes.length),
      ...(architectures.size > 1 ? [MIXED_ARCHITECTURES] : []),
      ...(network.flannelBackend === "none" ? [NO_NETWORK] : []),
    ],
    access: { verb: "create", resource: "clusters" },
    onFailure: "undo",
  };
}

/** The cluster that a plan of this kind makes; undefined for one by a newer version that has another form. */
export function createdBy({ steps }: Pick<OperationPlan, "steps">): ClusterRecord | undefined {
  const entry = steps.find(({ action }) => action === ENTER);
  return enteringSchema.safeParse(entry?.input).data?.record;
}

const MIXED_ARCHITECTURES =
  "The nodes have different processors: use images for both arm64 and amd64, or select nodes by the label kubernetes.io/arch.";
const NO_NETWORK = "The nodes are not ready, and pods do not start, until you install your own network.";
