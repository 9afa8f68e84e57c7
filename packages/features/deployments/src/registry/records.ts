// How deployments are kept in the mesh document. Every peer loads this file, so it parses no definitions.
import { type CollectionDefinition, type Documents, defineCollection } from "@pi-controller/document";
import type { Access } from "@pi-controller/schema";
import * as z from "zod";

const signedRecordSchema = z.object({
  /** JSON, which nodes pass on unchanged. */
  text: z.string(),
  signature: z.string().max(8_192),
  /** Every cluster that the deployment has used. It is not signed, and only tells a node whether to load the rest. */
  clusters: z.array(z.string()).optional(),
  /**
   * The ids of the recent entries that this one follows, by number. It is not signed:
   * changing it can only hide a signed entry, as removing that entry's record would.
   */
  ancestors: z.record(z.string(), z.string()).optional(),
});
export type SignedRecord = z.infer<typeof signedRecordSchema>;
export type Ancestors = NonNullable<SignedRecord["ancestors"]>;

export interface RegistryCollection extends CollectionDefinition<SignedRecord> {
  /** The right that the signer of a record needs. */
  readonly right: Access;
}

function registryCollection(name: string, right: Access): RegistryCollection {
  return {
    ...defineCollection({ name, backup: { part: "deployments" }, schema: signedRecordSchema }),
    right,
  };
}

/** By `NAME/NUMBER/ID`, so that every node sees both of two concurrent revisions, and picks the same one. */
export const revisionsCollection = registryCollection("deployment-revisions", {
  verb: "create",
  resource: "deployments",
});
/** By name. */
export const deletionsCollection = registryCollection("deployment-deletions", {
  verb: "delete",
  resource: "deployments",
});

export const SIGNED_COLLECTIONS = [revisionsCollection, deletionsCollection];

/** Whether the mesh has a deployment, verified or not. */
export function hasDeployments({ mesh }: Pick<Documents, "mesh">): boolean {
  return mesh.collection(revisionsCollection).all().length > 0;
}
