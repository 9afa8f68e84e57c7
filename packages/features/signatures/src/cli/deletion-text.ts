import { type Caller, plainText, UsageError } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { listSignatures, removeSignedRecord } from "../contract/index.ts";

/**
 * Names what `pictl security signatures delete` is about to delete, because an id says nothing about that.
 *
 * @throws UsageError for a malformed id; MeshError NOT_FOUND, or FAILED_PRECONDITION if the record cannot be deleted
 */
export async function deletionText(client: Caller, { id }: { readonly id: string }): Promise<string> {
  if (!removeSignedRecord.input.safeParse({ id }).success)
    throw new UsageError("id must be 24 hexadecimal digits, as shown by pictl security signatures list");
  const record = (await client.call(listSignatures, {})).items.find((each) => each.id === id);
  if (record === undefined)
    throw new MeshError("NOT_FOUND", "No signed record has this id. It may have changed since it was listed");
  if (!record.removable)
    throw new MeshError("FAILED_PRECONDITION", `This record cannot be deleted: ${record.description}`);
  return `This deletes: ${plainText(record.description)}\n`;
}
