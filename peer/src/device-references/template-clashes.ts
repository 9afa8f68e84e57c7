// A template's own entries hide the mesh's devices. So no device that it uses may have an entry's name, or have it as its id.
import type { Rename } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";
import type { TemplateSpec } from "@pi-controller/templates/contract";
import { clashIn } from "./mappers.ts";

/** @param template unchecked, and with names @throws MeshError FAILED_PRECONDITION */
export function checkTemplate(template: unknown, idOf: Rename): void {
  const name = clashIn(template, idOf);
  if (name === undefined) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The template uses the device ${name}, which was first called ${idOf(name)}. Give its own entry ${idOf(name)} another name`,
  );
}

/** Why the device with this id cannot have a name. Undefined if it can. */
export function refusalByTemplates(
  templates: readonly TemplateSpec[],
  id: string,
  name: string,
): MeshError | undefined {
  const user = templates.find((each) => clashIn(each, (used) => (used === id ? name : used)) !== undefined);
  if (user === undefined) return undefined;
  const message = `The node template ${user.name} uses this device, and has an entry of its own called ${name}`;
  return new MeshError("FAILED_PRECONDITION", message, { fields: [{ field: "newName", message }] });
}
