// The failing objects of each cluster, in the mesh document. One server writes them, and every node lists them as problems,
// so neither a restart nor a change of that server ends or repeats an alert.
import { type CollectionDefinition, defineCollection } from "@pi-controller/document";
import * as z from "zod";

/** These limits keep a report within the size of one record. */
export const MAX_FAILURES = 40;
export const MAX_REASON_LENGTH = 300;
export const MAX_CAUSES = 4;

const failureSchema = z.object({
  kind: z.string().max(63),
  namespace: z.string().max(63),
  name: z.string().max(253),
  reason: z.string().max(MAX_REASON_LENGTH),
  /** The keys of the problems that would explain it. */
  causes: z.array(z.string().max(100)).max(MAX_CAUSES),
});
export type Failure = z.infer<typeof failureSchema>;
export type ObjectIdentity = Pick<Failure, "kind" | "name" | "namespace">;

const reportSchema = z.object({
  cluster: z.object({ id: z.string().max(64), uid: z.string().max(64) }),
  failures: z.array(failureSchema).max(MAX_FAILURES),
  hasMore: z.boolean(),
});
export type FailureReport = z.infer<typeof reportSchema>;

/** Defines a collection of reports by cluster id. A cluster without failures has no record. */
export function failuresCollection(name: string): CollectionDefinition<FailureReport> {
  return defineCollection({ name, backup: { omitted: "derived" }, schema: reportSchema });
}

/** Such as `Deployment shop/web`, which is unique in a cluster. */
export function objectLabel({ kind, name, namespace }: ObjectIdentity): string {
  return `${kind} ${namespace}/${name}`;
}

/** The key of the problem that a cluster has no server running, for use in `causes`. */
export function clusterOutageKey(cluster: string): string {
  return `outage of cluster ${cluster}`;
}
