import type { Caller } from "@pi-controller/cli-kit";
import { getLocation } from "@pi-controller/nodes/contract";
import type { TypedNode } from "@pi-controller/runtime/yaml";
import { locationText, MeshError, readLocation } from "@pi-controller/schema";

/** Reads `52.52, 13.41` in any form that `readLocation` takes. @returns it in its standard form, or undefined */
export function locationInFile(value: TypedNode): string | undefined {
  const location = value.kind === "scalar" ? readLocation(value.text) : undefined;
  return location && locationText(location);
}

/** @returns undefined if the mesh has none, the user may not see it, or the node is too old to have one */
export async function locationInMesh(mesh: Caller): Promise<string | undefined> {
  try {
    const { location } = await mesh.call(getLocation, {});
    return location === null ? undefined : locationText(location);
  } catch (error) {
    if (
      error instanceof MeshError &&
      ["NOT_FOUND", "PERMISSION_DENIED", "UNIMPLEMENTED"].includes(error.code)
    )
      return undefined;
    throw error;
  }
}
