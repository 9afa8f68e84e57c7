import { hash } from "node:crypto";
import { type Documents, defineCollection } from "@pi-controller/document";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";

/** Releases up to 0.3.0 kept the node of a deleted object under `kube-placement/<id>`, in the leader's document. */
const placements = defineCollection({
  name: "kube-placement",
  backup: { omitted: "derived" },
  schema: z.object({
    /** A hash of the cluster's id, and the object's kind, namespace and name. */
    id: z.string().max(64),
    kubeName: z.string().min(1).max(253),
    /** In ms since 1970. Among the records of several leaders, the latest wins. */
    atMs: z.number(),
  }),
});

export interface FormerNodesComponents {
  readonly documents: Pick<Documents, "node">;
  /** All nodes of the mesh. */
  readonly members: () => readonly NodeId[];
}

/** The Kubernetes node of an object that was deleted under 0.3.0 or earlier. @param purpose see `purposeFor` */
export function formerNodeOf(
  { documents, members }: FormerNodesComponents,
  clusterId: string,
  purpose: string,
): string | undefined {
  const id = hash("sha256", `${clusterId} ${purpose}`, "base64url");
  const records = members().flatMap((node) => documents.node(node).collection(placements).get(id) ?? []);
  return records.toSorted((a, b) => b.atMs - a.atMs)[0]?.kubeName;
}
