import type { Requester } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "./catalog.ts";
import { type DeviceEdit, type Effect, effectsOf } from "./effects.ts";
import type { DevicesContext, DevicesPorts } from "./ports.ts";

interface Components extends Pick<DevicesPorts, "ruleUses">, Pick<DevicesContext, "names"> {
  readonly catalog: Pick<DeviceCatalog, "all">;
}

/**
 * Both the user's node and the device's node call it. Only the latter has the genuine device, but it may be down,
 * and a move must not end halfway.
 *
 * @throws MeshError PERMISSION_DENIED unless the user has the rights to all effects of the edit
 */
export function demandEffects(components: Components, requester: Requester, edit: DeviceEdit): void {
  for (const { label, rights } of effectsInMesh(components, edit)) {
    const refusal = rights.map((access) => requester.refusal(access)).find((each) => each !== undefined);
    if (refusal === undefined) continue;
    throw new MeshError("PERMISSION_DENIED", `The change affects ${label}, but ${refusal}`, {
      manual: "reference/devices#rights",
    });
  }
}

export function effectsInMesh({ catalog, names, ruleUses }: Components, edit: DeviceEdit): Effect[] {
  const devices = () => [...catalog.all().values()].flat().map(({ node, record }) => ({ ...record, node }));
  return effectsOf(edit, { devices, rules: ruleUses, nameOf: names.nameOf });
}
