// How packages and deployments are kept in the mesh document. Every peer loads this file, so it parses no definitions.
import { hash } from "node:crypto";
import { type CollectionDefinition, defineCollection } from "@pi-controller/document";
import type { UserSignatures } from "@pi-controller/feature";
import type { Access } from "@pi-controller/schema";
import * as z from "zod";

const signedRecordSchema = z.object({
  /** JSON, which nodes pass on unchanged. */
  text: z.string(),
  signature: z.string().max(8_192),
  /** Every cluster that the deployment has used. It is not signed, and only tells a node whether to load the rest. */
  clusters: z.array(z.string()).optional(),
  /**
   * The ids of the recent entries that this one follows, by number. It is outside `text`, because earlier releases refuse
   * new fields there. Changing it can only hide a signed entry, as removing that entry's record would.
   */
  ancestors: z.record(z.string(), z.string()).optional(),
});
export type SignedRecord = z.infer<typeof signedRecordSchema>;
export type Ancestors = NonNullable<SignedRecord["ancestors"]>;

export interface SignedCollection extends CollectionDefinition<SignedRecord> {
  /** The right that the signer of a record needs. */
  readonly right: Access;
}

function signedCollection(name: string, right: Access): SignedCollection {
  return { ...defineCollection({ name, schema: signedRecordSchema }), right };
}

/** By `NAME@VERSION`. */
export const packagesCollection = signedCollection("packages", { verb: "create", resource: "packages" });
/** By `NAME/NUMBER/ID`, so that every node sees both of two concurrent revisions, and picks the same one. */
export const revisionsCollection = signedCollection("deployment-revisions", {
  verb: "create",
  resource: "deployments",
});
/** By name. */
export const deletionsCollection = signedCollection("deployment-deletions", {
  verb: "delete",
  resource: "deployments",
});

export const SIGNED_COLLECTIONS = [packagesCollection, revisionsCollection, deletionsCollection];

/** What the user signs. The collection's name keeps a signature from counting for anything else. */
export function digestOf(collection: SignedCollection, text: string): string {
  return hash("sha256", `${collection.name}\n${text}`);
}

/** Whether a user with the collection's right signed the record. Once true, it stays true on this node. */
export function isSigned(
  signatures: Pick<UserSignatures, "accepted">,
  collection: SignedCollection,
  { signature, text }: SignedRecord,
): Promise<boolean> {
  return signatures.accepted(collection.right)(signature, digestOf(collection, text));
}
