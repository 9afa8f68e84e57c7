// A server that was removed while offline still has the server token. When it boots, K3s may join etcd again before the peer has
// heard of the removal, or start an empty cluster with the same keys.
import { withKube } from "@pi-controller/kube";
import { sleep } from "@pi-controller/runtime";
import {
  deleteKubeNode,
  describeKubeFailure,
  findKubeNode,
  identityOf,
  leaveEtcd,
  listKubeNodes,
} from "../kube/kube-nodes.ts";
import { type ClusterKey, type KubeNodeRecord, kubeHealthCollection } from "../records.ts";
import { removalNoticesCollection } from "../removal-notices.ts";
import { NODE_LABEL } from "../survey/node-labels.ts";
import type { UpkeepComponents } from "./components.ts";

const LEAVE_ETCD_WITHIN_MS = 60_000;
const POLL_MS = 500;

/** Stops and disables K3s on this node, which was removed while offline. Its data stays. */
export async function leaveCluster(
  components: UpkeepComponents,
  record: KubeNodeRecord,
  signal: AbortSignal,
): Promise<void> {
  const { documents, host, logger, own } = components;
  const { state, role } = await host.k3s();
  if (role === "server" && state === "running") await giveUpVote(components, record, signal);
  // An operation may have begun to add the node again.
  const isSameMembership = () => {
    const current = own.get(record.cluster);
    return current !== undefined && current.addedBy === record.addedBy;
  };
  if (role !== null && isSameMembership()) await host.disableK3s();
  if (!isSameMembership()) return;
  await own.delete();
  await documents.own.collection(kubeHealthCollection).delete(record.node);
  logger.warn(
    { cluster: record.cluster.id },
    "This node was removed from its cluster while it was down: K3s was stopped and disabled, and its data was kept",
  );
}

/** Leaves etcd first if K3s has rejoined it: a member that just stops still counts towards the quorum. */
async function giveUpVote(
  { clock, host }: UpkeepComponents,
  { dataIdentity, kubeName }: KubeNodeRecord,
  signal: AbortSignal,
): Promise<void> {
  await host.setK3sAutoStart(false);
  const deadlineMs = clock.monotonic() + LEAVE_ETCD_WITHIN_MS;
  const isMember = () =>
    withKube(host, async (kube) => {
      if ((await identityOf(kube)) !== dataIdentity) return false;
      const node = await findKubeNode(kube, kubeName);
      return node === undefined || !(await leaveEtcd(kube, node));
    }).catch((error: unknown) => {
      // The API server stops when its etcd member is removed.
      describeKubeFailure(error);
      return false;
    });
  while (clock.monotonic() < deadlineMs && (await isMember())) await sleep(clock, POLL_MS, signal);
}

/** On a server: takes removed servers that have joined again out of etcd, and in a later pass out of Kubernetes. */
export async function expelRemovedServers(
  { directory, documents, host, notices }: UpkeepComponents,
  { uid }: ClusterKey,
): Promise<void> {
  const removed = documents.mesh
    .collection(removalNoticesCollection)
    .all()
    .filter(({ cluster, node }) => cluster.uid === uid && directory.clusterOf(node)?.uid !== uid);
  if (removed.length === 0) return;
  await withKube(host, async (kube) => {
    for (const node of await listKubeNodes(kube, "node-role.kubernetes.io/etcd=true")) {
      const notice = removed.find((it) => it.node === node.metadata.labels?.[NODE_LABEL]);
      if (notice === undefined || (await notices.get(notice.node)) !== notice) continue;
      if (await leaveEtcd(kube, node)) await deleteKubeNode(kube, node.metadata.name);
    }
  });
}
