import { MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import { refersTo } from "../references.ts";

interface Components extends Pick<DevicesContext, "membership" | "names">, Pick<DevicesPorts, "ruleUses"> {
  readonly catalog: Pick<DeviceCatalog, "entries" | "find" | "nodeDevices">;
}

/** Why the device with this id cannot have a name. Undefined if it can. */
export function refusalOfName(
  { catalog, membership, names, ruleUses }: Components,
  id: string,
  name: string,
): MeshError | undefined {
  const holder = names.idOf(name);
  if (holder === id) return undefined;
  const node = (catalog.find(holder) ?? catalog.nodeDevices().get(holder))?.node;
  if (node !== undefined)
    return refusal(
      "ALREADY_EXISTS",
      `There is already a device called ${name}, on ${membership.nameOf(node)}`,
    );
  // They would go on waiting for the deleted device, so a block would miss the output that now has its name.
  const isUsed =
    ruleUses().some(({ inputs, outputs }) => inputs.includes(holder) || outputs.includes(holder)) ||
    catalog.entries().some(({ record }) => refersTo(record.settings, holder));
  const message = `Rules or devices still use a deleted device called ${name}. Edit or delete them first`;
  return isUsed ? refusal("FAILED_PRECONDITION", message) : undefined;
}

function refusal(code: MeshError["code"], message: string): MeshError {
  return new MeshError(code, message, { fields: [{ field: "newName", message }] });
}
