import { withKube } from "@pi-controller/kube";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { snapshotName } from "../change-clusters.ts";
import type { ClusterDirectory } from "../cluster-directory.ts";
import type { ClusterChange, recoverCluster } from "../contract/index.ts";
import { isEtcdMember } from "../kube/expel-node.ts";
import { listKubeNodes } from "../kube/kube-nodes.ts";
import { readServerCondition, type ServerCondition } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";
import type { ClusterRecord, KubeNodeRecord } from "../records.ts";
import { signRemovalNotice } from "../removal-notices.ts";
import { isDiskMissing } from "../root/inspect-data.ts";
import { etcdStatusUrl, readEtcdStatus } from "../status/etcd-status.ts";
import { nodeAddress } from "../survey/node-address.ts";
import type { ViewedNode } from "../views/cluster-view.ts";
import { type LiveServer, type LostServer, planRecovery } from "./plan-recovery.ts";
import { hasQuorum } from "./probe-api.ts";

interface RecoveryComponents extends ClustersComponents {
  readonly directory: ClusterDirectory;
}

/** A user is waiting for the plan. The operation checks again, more patiently. */
const PROBE_WITHIN_MS = 3_000;

/** Plans a recovery from the servers' present condition, and starts it. @throws MeshError as `planRecovery` */
export async function recover(
  components: RecoveryComponents,
  { dryRun, from, id }: z.output<typeof recoverCluster.input>,
  context: CallContext,
): Promise<ClusterChange> {
  const { clock, directory, operations } = components;
  const record = directory.get(id);
  const { datastore, version } = record;
  if (datastore !== "etcd") {
    const message = `Cluster ${id} does not use etcd, and follows new addresses by itself. If its server is lost, use pictl clusters restore`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const servers = directory.serversOf(record);
  const live = await Promise.all(
    servers.filter(({ isAlive }) => isAlive).map((it) => askServer(components, it, context)),
  );
  const lost: LostServer[] = [];
  for (const { name, record: server } of servers.filter(({ isAlive }) => !isAlive)) {
    lost.push({ ...server, name, ...(!dryRun && { notice: await signRemovalNotice(server, context) }) });
  }
  const plan = planRecovery({ record, live, lost, from, copy: snapshotName(clock, "before-recovery") });
  const operation = dryRun ? operations.preview(plan, context) : await operations.start(plan, context);
  return { cluster: id, version, datastore, nodes: [], volumes: [], canStart: true, operation };
}

async function askServer(
  { calls }: RecoveryComponents,
  { name, record }: ViewedNode,
  context: CallContext,
): Promise<LiveServer> {
  const { address, cluster, kubeName, node, recovery } = record;
  const condition = await calls.call(readServerCondition, { node, id: cluster.id }, context);
  return { ...condition, node, name, kubeName, formerAddress: address, isUnfinished: recovery !== undefined };
}

/** @throws MeshError FAILED_PRECONDITION if this server has no address, or its data disk is missing */
export async function ownCondition(
  components: RecoveryComponents,
  cluster: ClusterRecord,
): Promise<ServerCondition> {
  const { directory, host, nodes } = components;
  const data = await host.inspectK3sData();
  if (isDiskMissing(data)) {
    const message = `On ${nodes.nameOf(nodes.self)}, ${data.missing}: connect it. If the disk is dead, turn that node off to continue without it`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const record = directory.recordOf(nodes.self);
  const withinMs = PROBE_WITHIN_MS;
  // K3s may still run on a machine whose peer is down.
  const silent = directory.serversOf(cluster).flatMap((it) => (it.isAlive ? [] : (it.record.address ?? [])));
  const [facts, files, own, ...others] = await Promise.all([
    host.facts(),
    host.inspectEtcdFiles(),
    hasQuorum(components, record, { withinMs }),
    ...silent.map((address) => hasQuorum(components, record, { address, withinMs })),
  ]);
  const address = nodeAddress(facts, record)?.address;
  if (address === undefined) {
    const message = `${nodes.nameOf(nodes.self)} has no IPv4 address on the cluster's network: check its connection`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const seesOrphanedMember = own && (await hasOrphanedMember(components, record));
  return { ...files, address, hasQuorum: own, seesOtherQuorum: others.includes(true), seesOrphanedMember };
}

/** False if in doubt, as before etcd 3.6, which does not report its members. */
async function hasOrphanedMember({ host }: RecoveryComponents, record: KubeNodeRecord): Promise<boolean> {
  const members = (await readEtcdStatus(etcdStatusUrl(record)))?.members;
  if (members === undefined) return false;
  return withKube(host, listKubeNodes).then(
    (nodes) => members > nodes.filter(isEtcdMember).length,
    () => false,
  );
}
