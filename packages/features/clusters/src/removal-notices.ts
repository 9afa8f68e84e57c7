import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { SignedCollection, type SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import { type Signer, signRecord } from "@pi-controller/feature/signing";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ClustersComponents } from "./ports.ts";
import { clusterKeySchema, findCluster, findKubeNodeRecord, type KubeNodeRecord } from "./records.ts";

/**
 * Tells a node that it was removed from its cluster while it was offline: key `kube-removals/<id>` of the mesh document. Any
 * member can write there, so nobody acts on a machine without checking the user's signature.
 */
export const removalNoticeSchema = z.object({
  node: nodeIdSchema,
  cluster: clusterKeySchema,
  /** As in the node's record, so that the notice does not apply when the node has been added again. */
  addedBy: z.string().max(64).nullable(),
  signature: z.string(),
});
export type RemovalNotice = z.infer<typeof removalNoticeSchema>;

export const removalNoticesCollection = defineCollection({
  name: "kube-removals",
  backup: { omitted: "transient" },
  schema: removalNoticeSchema,
});

type Membership = Pick<KubeNodeRecord, "node" | "cluster" | "addedBy">;

/** @throws MeshError PERMISSION_DENIED when the user's login cannot sign */
export async function signRemovalNotice(
  { node, cluster, addedBy }: Membership,
  signer: Signer,
): Promise<RemovalNotice> {
  const removed = { node, cluster, addedBy };
  return { ...removed, signature: await signRecord(signer, digestOf(removed)) };
}

/** @returns the notice that ends this membership, regardless of who wrote it; undefined when there is none */
export function findRemovalNotice(
  documents: Pick<ClustersComponents["documents"], "mesh">,
  { node, cluster, addedBy }: Membership,
): RemovalNotice | undefined {
  const notice = documents.mesh.collection(removalNoticesCollection).get(node);
  const applies = notice?.node === node && notice.cluster.uid === cluster.uid && notice.addedBy === addedBy;
  return applies ? notice : undefined;
}

export type RemovalNotices = SignedCollection<RemovalNotice>;

export function createRemovalNotices(
  components: SignedCollectionComponents & Pick<ClustersComponents, "documents" | "nodes">,
): RemovalNotices {
  const { documents, nodes } = components;
  return new SignedCollection(components, {
    kind: "cluster-removal",
    collection: removalNoticesCollection,
    inReview: "persists",
    digestOf,
    parse: (notice) => notice,
    keyOf: ({ node }) => node,
    rightsOf: ({ cluster }) => [{ verb: "update", resource: "clusters", name: cluster.id }],
    describe: ({ cluster, node }) =>
      `Removal of ${nodes.nameOf(node)} from the cluster ${cluster.id}, which ${findCluster(documents.mesh, cluster)?.adopted ? "releases its pins" : "stops K3s"} on that node`,
    isObsolete({ cluster, node }) {
      if (findCluster(documents.mesh, cluster) === undefined) return true;
      // A server that has left the mesh never reads its notice, so the others need it to keep that server out of etcd.
      if (!nodes.all().includes(node)) return false;
      const membership = findKubeNodeRecord(documents.node(node), node);
      return membership === undefined || findRemovalNotice(documents, membership) === undefined;
    },
  });
}

/** The nodes that record being servers of a cluster. Unlike `ClusterDirectory`, it heeds only notices that a user has signed. */
export async function claimedServers(
  {
    documents,
    nodes,
    notices,
  }: Pick<ClustersComponents, "documents" | "nodes"> & { readonly notices: RemovalNotices },
  { uid }: Pick<KubeNodeRecord["cluster"], "uid">,
): Promise<NodeId[]> {
  const { inEffect } = await notices.read();
  return nodes.all().filter((node) => {
    const record = findKubeNodeRecord(documents.node(node), node);
    if (record?.cluster.uid !== uid || record.role !== "server" || record.state !== "member") return false;
    const notice = findRemovalNotice(documents, record);
    return notice === undefined || !inEffect.includes(notice);
  });
}

function digestOf({ node, cluster: { id, uid }, addedBy }: Omit<RemovalNotice, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "removal from a cluster", node, id, uid, addedBy }));
}
