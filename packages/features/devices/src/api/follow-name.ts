// Saves again what refers to a device whose id has changed. Only a node's sensor changes its id, with the node's name, and a
// device whose rename an earlier release has left pending.
import type { Renaming } from "@pi-controller/device-model";
import type { CallContext } from "@pi-controller/procedures";
import { updateDevice } from "../contract/index.ts";
import { inOrderOfCreation } from "../creation-order.ts";
import { renamedSettings } from "../references.ts";
import type { EditComponents } from "./components.ts";
import { warningIfFails } from "./warnings.ts";

/** Skips what already has the new id. @returns a warning for each device, rule and view that keeps the old one */
export async function followName(
  components: EditComponents,
  renaming: Renaming,
  call: CallContext,
): Promise<string[]> {
  const { renameIn, rules } = components;
  return [
    ...(await renameInDevices(components, renaming, call)),
    ...((await rules?.follow({ devices: [renaming.to], renaming }, call)) ?? []),
    ...((await renameIn?.views(renaming, call)) ?? []),
  ];
}

async function renameInDevices(
  { calls, catalog, names }: EditComponents,
  renaming: Renaming,
  call: CallContext,
): Promise<string[]> {
  const stored = catalog.entries().filter(({ record }) => record.definedByRule === undefined);
  const warnings: string[] = [];
  for (const { node, record } of inOrderOfCreation(stored, (each) => ({
    ...each.record.settings,
    name: each.record.name,
  }))) {
    const changed = renamedSettings(record.settings, renaming);
    if (changed === undefined) continue;
    const update = { ...changed, name: record.name, node, allowPending: true };
    warnings.push(
      ...(await warningIfFails(`The device ${names.nameOf(record.name)} did not follow`, () =>
        calls.call(updateDevice, update, call),
      )),
    );
  }
  return warnings;
}
