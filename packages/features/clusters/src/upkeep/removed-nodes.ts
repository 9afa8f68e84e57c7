// A server that was removed or revoked while offline still has the server token. When it boots, K3s may join etcd again before the
// peer has heard of that, or start an empty cluster with the same keys.
import { withKube } from "@pi-controller/kube";
import { sleep } from "@pi-controller/runtime";
import { expelNode, isEtcdMember } from "../kube/expel-node.ts";
import { describeKubeFailure, identityOf, listKubeNodes } from "../kube/kube-nodes.ts";
import { type KubeNodeRecord, kubeHealthCollection } from "../records.ts";
import { NODE_LABEL } from "../survey/node-labels.ts";
import type { UpkeepComponents } from "./components.ts";

const LEAVE_ETCD_WITHIN_MS = 60_000;
const POLL_MS = 500;

/** Stops and disables K3s on this node, which was removed from its cluster or its mesh. Its data stays. */
export async function leaveCluster(
  components: UpkeepComponents,
  record: KubeNodeRecord,
  signal?: AbortSignal,
): Promise<void> {
  const { documents, host, logger, own } = components;
  const { role } = await host.k3s();
  if (role === "server") await giveUpVote(components, record, signal);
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
    "This node is no longer in its cluster: K3s was stopped and disabled, and its data was kept",
  );
}

/** Leaves etcd first, because a member that just stops still counts towards the quorum. */
async function giveUpVote(
  components: UpkeepComponents,
  record: KubeNodeRecord,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { clock, host, logger } = components;
  // A full disk must not keep K3s from being stopped.
  await host
    .setK3sAutoStart(false)
    .catch((error: unknown) => logger.warn({ error }, "Failed to keep K3s from restarting"));
  const deadlineMs = clock.monotonic() + LEAVE_ETCD_WITHIN_MS;
  while (clock.monotonic() < deadlineMs && !(await tryToLeaveEtcd(components, record)))
    await sleep(clock, POLL_MS, signal);
}

/** @returns whether there is nothing more to wait for */
async function tryToLeaveEtcd(
  { host }: UpkeepComponents,
  { dataIdentity, kubeName, node }: KubeNodeRecord,
): Promise<boolean> {
  const { state } = await host.k3s();
  // A K3s that is starting may already have its vote. One that has lost it exits.
  if (state !== "running") return state !== "starting";
  return withKube(host, async (kube) => {
    if ((await identityOf(kube)) !== dataIdentity) return true;
    const all = await listKubeNodes(kube);
    const self = all.find(({ metadata }) => metadata.name === kubeName);
    if (!all.some((it) => it !== self && isEtcdMember(it))) return true;
    if ((self?.metadata.labels?.[NODE_LABEL] ?? node) !== node) return true;
    if (self !== undefined && isEtcdMember(self)) await expelNode(kube, self);
    return false;
  }).catch((error: unknown) => {
    describeKubeFailure(error);
    return false;
  });
}
