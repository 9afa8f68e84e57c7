import { MeshError } from "@pi-controller/schema";

/** @throws MeshError INVALID_ARGUMENT naming a field of a channel */
export function fail(field: string, message: string): never {
  throw new MeshError("INVALID_ARGUMENT", `Invalid alert channel: ${field} ${message}`, {
    fields: [{ field, message }],
  });
}
