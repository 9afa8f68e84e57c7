// A node's own notes of the changes that it is done with. They are in the mesh document, where an old card finds them together
// with the changes. Unlike its reports, they are sealed, so that no other member can make it skip a change.
import { defineCollection } from "@pi-controller/document";
import * as z from "zod";
import type { DevicesContext } from "../ports.ts";
import { type Change, keyOfChange } from "../records.ts";
import { digestOf, stampOf } from "./change.ts";

/** By the key of the change. */
export const receiptsCollection = defineCollection({
  name: "device-change-receipts",
  backup: { omitted: "transient" },
  schema: z.object({ sealed: z.string().max(1_024) }),
});

const receiptSchema = z.object({
  key: z.string(),
  version: z.int(),
  digest: z.string(),
  /** A change has lost if its device was edited in the meantime. */
  outcome: z.enum(["applied", "lost"]),
});
export type Outcome = z.infer<typeof receiptSchema>["outcome"];

type Components = Pick<DevicesContext, "documents" | "vault">;

/** A change that a later one has replaced counts as applied. @returns undefined if this node has left no receipt for it */
export function receiptFor(components: Components, change: Change): Outcome | undefined {
  const receipt = read(components, keyOfChange(change));
  if (receipt?.key !== keyOfChange(change)) return undefined;
  if (receipt.digest === digestOf(change)) return receipt.outcome;
  return receipt.version > change.version ? "applied" : undefined;
}

/** @throws MeshError as `Collection.put` */
export async function leaveReceipt(components: Components, change: Change, outcome: Outcome): Promise<void> {
  if (receiptFor(components, change) === outcome) return;
  const key = keyOfChange(change);
  const sealed = components.vault.seal(JSON.stringify({ key, ...stampOf(change), outcome }));
  await components.documents.mesh.collection(receiptsCollection).put(key, { sealed });
}

function read({ documents, vault }: Components, key: string): z.infer<typeof receiptSchema> | undefined {
  const stored = documents.mesh.collection(receiptsCollection).get(key);
  try {
    return stored && receiptSchema.parse(JSON.parse(vault.open(stored.sealed)));
  } catch {
    // Another member has written it.
    return undefined;
  }
}
