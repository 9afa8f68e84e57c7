// Renames a device, and everything that refers to it.
import { devicesInFormula, type Renaming, renameInFormula } from "@pi-controller/device-model";
import { type CallContext, demand } from "@pi-controller/procedures";
import { errorMessage } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { CatalogEntry } from "../catalog.ts";
import {
  type renameDevice as contract,
  type Device,
  type DeviceSettings,
  updateDevice,
} from "../contract/index.ts";
import { inOrderOfCreation } from "../creation-order.ts";
import { demandEffects } from "../demand-effects.ts";
import { checkNameIsFree } from "../local/check-new-device.ts";
import { renameAtOwner } from "../owner-procedures.ts";
import { prepareCommandRename } from "./command-signing.ts";
import { checkRemoval, type EditComponents } from "./removal.ts";

const THERMOSTAT_SETTINGS = ["sensor", "output", "heat", "cool"] as const;

/**
 * Its blocks hold it by its id, so they stay in force until their rules have the new name.
 *
 * @returns the device, with a warning for each thing that still has the old name
 * @throws MeshError as `devices.rename`; nothing has changed then
 */
export async function renameDevice(
  components: EditComponents,
  current: CatalogEntry,
  { name, newName, password, secrets }: z.infer<typeof contract.input>,
  call: CallContext,
): Promise<Device> {
  const { calls, endGrants, lookup, renameIn, rules } = components;
  const { node } = current;
  const renaming = { from: name, to: newName };
  checkRenaming(components, current, newName, call);
  const renameCommand = await prepareCommandRename(
    components,
    { ...renaming, node, secrets, settings: current.record.settings },
    call,
  );
  call.beginChange?.();
  const ofGrants = (await renameIn?.grants(renaming, password, call)) ?? [];
  const renamed = await calls
    .call(renameAtOwner, { name, newName, node }, call)
    .catch(async (error: unknown) => {
      // After a timeout, the device may have its new name.
      if (error instanceof MeshError && error.code !== "DEADLINE_EXCEEDED") await endGrants?.(newName);
      throw error;
    });
  await lookup.shown(node, renamed);
  const warnings = [
    ...ofGrants,
    ...(await attempt("Its command", renameCommand)),
    ...(await renameInDevices(components, renaming, call)),
    ...((await rules?.follow({ devices: [newName], renaming }, call)) ?? []),
    ...((await renameIn?.views(renaming, call)) ?? []),
    ...(await attempt("A grant", async () => endGrants?.(name))),
  ];
  const device = lookup.resolve(newName, node);
  return { ...lookup.viewOf(device, await lookup.stateOf(device)), ...(warnings.length > 0 && { warnings }) };
}

/** It takes the rights to delete the device, and to add one of the new name. */
function checkRenaming(
  components: EditComponents,
  current: CatalogEntry,
  newName: string,
  call: CallContext,
): void {
  const { catalog, lookup } = components;
  const before = lookup.placed(current);
  const { name } = before;
  demand(call.requester, { verb: "create", resource: "devices" });
  demand(call.requester, { verb: "delete", resource: "devices", name });
  checkRemoval(current);
  if (newName === name) throw fieldError("Invalid device", "newName", "must differ from its present name");
  checkNameIsFree(components, newName, { field: "newName" });
  if (catalog.all().get(name)?.length !== 1)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Several nodes have a device called ${name}. Delete all but one first`,
    );
  if (current.pending !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${name} has a pending change. Wait for its node, or cancel that first`,
    );
  demandEffects(components, call.requester, { before });
  demandEffects(components, call.requester, { after: { ...before, name: newName } });
}

/** Formulas and thermostats. */
async function renameInDevices(
  { calls, catalog }: EditComponents,
  renaming: Renaming,
  call: CallContext,
): Promise<string[]> {
  const stored = [...catalog.all().values()]
    .flat()
    .filter(({ record }) => record.definedByRule === undefined);
  const warnings: string[] = [];
  for (const { node, record } of inOrderOfCreation(stored, (each) => ({
    ...each.record.settings,
    name: each.record.name,
  }))) {
    const changed = renamedSettings(record.settings, renaming);
    if (Object.keys(changed).length === 0) continue;
    const update = { ...changed, name: record.name, node, allowPending: true };
    warnings.push(
      ...(await attempt(`The device ${record.name}`, () => calls.call(updateDevice, update, call))),
    );
  }
  return warnings;
}

/** Only the settings that change. */
function renamedSettings(settings: DeviceSettings, renaming: Renaming): Partial<DeviceSettings> {
  const { formula = "" } = settings;
  const named = THERMOSTAT_SETTINGS.filter((name) => settings[name] === renaming.from);
  return {
    ...Object.fromEntries(named.map((name) => [name, renaming.to])),
    ...(devicesInFormula(formula).includes(renaming.from) && { formula: renameInFormula(formula, renaming) }),
  };
}

/** @returns a warning if it fails */
async function attempt(subject: string, step: () => Promise<unknown>): Promise<string[]> {
  try {
    await step();
    return [];
  } catch (error) {
    return [`${subject} still has the old name: ${errorMessage(error)}`];
  }
}
