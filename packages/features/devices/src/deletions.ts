// Deleting a device whose node is down. The user signs the deletion, because any member can write to the mesh document.
import { createHash } from "node:crypto";
import type { CallContext } from "@pi-controller/procedures";
import type { CatalogEntry } from "./catalog.ts";
import type { DevicesContext } from "./ports.ts";
import { type Deletion, deletionsCollection } from "./records.ts";

/** Deletions are verified as lasting signatures, so this only has to be valid when it is made. */
const SIGNATURE_MS = 60_000;

function digestOf({ id, node }: Pick<Deletion, "id" | "node">): string {
  return createHash("sha256").update(`device-deletion\n${node}\n${id}`).digest("hex");
}

/** Hides a device from the mesh now, and tells its node to delete it when it is back. */
export async function requestDeletion(
  { documents, membership }: Pick<DevicesContext, "documents" | "membership">,
  { node, record: { id } }: CatalogEntry,
  call: CallContext,
): Promise<void> {
  const signature = await call.signIntent(digestOf({ id, node }), SIGNATURE_MS);
  const members = membership.all();
  await documents.mesh.transact((transaction) => {
    // A node that was removed never comes back to collect its deletions.
    for (const earlier of transaction.all(deletionsCollection)) {
      if (!members.includes(earlier.node)) transaction.delete(deletionsCollection, earlier.id);
    }
    transaction.put(deletionsCollection, id, { id, node, signature });
  });
}

/** Whether a user who may delete the device has signed this. */
export function isAuthorized(
  { signatures }: Pick<DevicesContext, "signatures">,
  deletion: Deletion,
  name: string,
): Promise<boolean> {
  const check = signatures.current({ verb: "delete", resource: "devices", name });
  return check(deletion.signature, digestOf(deletion));
}
