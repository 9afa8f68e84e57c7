// The upkeep of an adopted cluster only follows what its owner does. It restarts, corrects and expels nothing.

import { isDeepStrictEqual } from "node:util";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { unlessNotFound, withKube } from "@pi-controller/kube";
import type { KubeNode } from "@pi-controller/kube/objects";
import { identityOf, listKubeNodes } from "../kube/kube-nodes.ts";
import { updateLabels } from "../kube/update-labels.ts";
import { adoptedClustersCollection, type ClusterRecord, kubeHealthCollection } from "../records.ts";
import { NODE_LABEL } from "../survey/node-labels.ts";
import type { UpkeepComponents } from "../upkeep/components.ts";
import { listedNode } from "./kube-survey.ts";

/** One pass, for a node of an adopted cluster. @param isChanging whether an operation is changing that cluster */
export async function keepAdoption(components: UpkeepComponents, isChanging: boolean): Promise<void> {
  const { directory, nodes, own } = components;
  const cluster = directory.clusterOf(nodes.self);
  // The cluster was detached, or this node removed, while it was down or cut off.
  if (cluster === undefined) return detachNode(components);
  if (isChanging || own.get()?.state !== "member") return;
  await followOwnNode(components);
  if (directory.workingServersOf(cluster)[0] === nodes.self) await followCluster(components, cluster);
}

/** Ends this node's membership. K3s keeps running. */
export async function detachNode({ documents, host, nodes, own }: UpkeepComponents): Promise<void> {
  const record = own.get();
  // This releases the pins, which must not wait for the root helper.
  if (record?.state === "member") await own.put({ ...record, state: "joining" });
  await host.detachK3s();
  await own.delete();
  await documents.own.collection(kubeHealthCollection).delete(nodes.self);
}

/** Updates this node's record from its K3s, and its labels. */
export async function followOwnNode(components: UpkeepComponents): Promise<void> {
  const { host, nodes, own } = components;
  const record = own.get();
  const k3s = await host.inspectForeignK3s();
  if (record?.adopted === undefined || !k3s?.isRunning || k3s.kubeName === null) return;
  const { apiPort, datastore, kubeName, role, unit } = k3s;
  const asKubelet = { kubeconfig: () => host.nodeKubeconfig() };
  const path = `/api/v1/nodes/${kubeName}`;
  const node = await withKube(asKubelet, (kube) => kube.get<KubeNode>(path).catch(unlessNotFound));
  const address = (node && listedNode(node).address) ?? record.address;
  const isServer = role === "server";
  const updated = {
    ...record,
    kubeName,
    role,
    address,
    tlsNames: isServer ? [...k3s.tlsNames, ...(address === null ? [] : [address])] : [],
    dataIdentity: isServer ? await withKube(host, identityOf) : null,
    adopted: { unit, apiPort, datastore },
  };
  // A detachment may have begun meanwhile.
  if (!isDeepStrictEqual(own.get(), record)) return;
  await own.put(updated);
  const labelled = node?.metadata.labels?.[NODE_LABEL];
  // A machine that has joined the mesh anew keeps its Node, which still names its former identity.
  if (labelled !== undefined && !nodes.all().includes(labelled)) {
    await withKube(asKubelet, (kube) =>
      kube.merge(path, { metadata: { labels: { [NODE_LABEL]: nodes.self } } }),
    );
  }
  await updateLabels(components, updated);
}

/** Records an upgrade, a move to etcd, and what the firewall needs: the cluster's nodes and IPv6 ranges. */
async function followCluster(
  { directory, documents, host, own }: UpkeepComponents,
  cluster: ClusterRecord,
): Promise<void> {
  const members = directory.nodesOf(cluster).map(({ record }) => record);
  const listed = await withKube(host, listKubeNodes);
  const { ipv6Ranges = [] } = (await host.inspectForeignK3s()) ?? {};
  const self = listed.find(({ metadata }) => metadata.name === own.get()?.kubeName);
  const version = k3sVersionSchema.safeParse(self?.status?.nodeInfo?.kubeletVersion).data;
  const datastores = members.filter(({ role }) => role === "server").map(({ adopted }) => adopted?.datastore);
  const hasExternalDatastore = datastores.every((datastore) => datastore === "external");
  await documents.mesh.transact((transaction) => {
    const stored = transaction.get(adoptedClustersCollection, cluster.id);
    if (stored?.uid !== cluster.uid) return;
    const updated = {
      ...stored,
      version: version ?? stored.version,
      datastore: datastores.includes("sqlite") ? "sqlite" : "etcd",
      adopted: {
        ...stored.adopted,
        hasExternalDatastore,
        nodes: listed.map(listedNode),
        ...(ipv6Ranges.length > 0 && { ipv6Ranges }),
      },
    } as const;
    if (!isDeepStrictEqual(updated, stored)) transaction.put(adoptedClustersCollection, cluster.id, updated);
  });
}
