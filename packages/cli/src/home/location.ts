import type { Caller } from "@pi-controller/cli-kit";
import { getLocation } from "@pi-controller/nodes/contract";
import type { TypedNode } from "@pi-controller/runtime/yaml";
import { locationText, readLocation } from "@pi-controller/schema";
import { ifAllowed } from "../if-answered.ts";

/** Reads `52.52, 13.41` in any form that `readLocation` takes. @returns it in its standard form, or undefined */
export function locationInFile(value: TypedNode): string | undefined {
  const location = value.kind === "scalar" ? readLocation(value.text) : undefined;
  return location && locationText(location);
}

/** @returns undefined if the mesh has none, or the user may not see it */
export async function locationInMesh(mesh: Caller): Promise<string | undefined> {
  const location = (await ifAllowed(mesh.call(getLocation, {})))?.location;
  return location ? locationText(location) : undefined;
}
