import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { UserSignatures } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ClustersComponents } from "./ports.ts";
import { clusterKeySchema, type KubeNodeRecord } from "./records.ts";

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
  schema: removalNoticeSchema,
});

type Membership = Pick<KubeNodeRecord, "node" | "cluster" | "addedBy">;

/** The signature is verified as of the time when it was made, so it need not last. */
const SIGNED_FOR_MS = 1_000;

/** @throws MeshError PERMISSION_DENIED when the user's login cannot sign */
export async function signRemovalNotice(
  { node, cluster, addedBy }: Membership,
  context: Pick<CallContext, "signIntent">,
): Promise<RemovalNotice> {
  const removed = { node, cluster, addedBy: addedBy ?? null };
  return { ...removed, signature: await context.signIntent(digestOf(removed), SIGNED_FOR_MS) };
}

/** @returns the notice that ends this membership, whoever has written it; undefined when there is none */
export function findRemovalNotice(
  documents: Pick<ClustersComponents["documents"], "mesh">,
  { node, cluster, addedBy }: Membership,
): RemovalNotice | undefined {
  const notice = documents.mesh.collection(removalNoticesCollection).get(node);
  const applies =
    notice?.node === node && notice.cluster.uid === cluster.uid && notice.addedBy === (addedBy ?? null);
  return applies ? notice : undefined;
}

/** Whether a user who may change the cluster has signed the notice. */
export function isSigned(signatures: UserSignatures, notice: RemovalNotice): Promise<boolean> {
  const check = signatures.accepted({ verb: "update", resource: "clusters", name: notice.cluster.id });
  return check(notice.signature, digestOf(notice));
}

function digestOf({ node, cluster: { id, uid }, addedBy }: Omit<RemovalNotice, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "removal from a cluster", node, id, uid, addedBy }));
}
