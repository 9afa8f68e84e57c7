// Renames a device, and everything that refers to it.
import {
  devicesInFormula,
  type Renaming,
  renameInFormula,
  withFormulaInputs,
} from "@pi-controller/device-model";
import { type CallContext, demand, requireCapability } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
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
import type { EditComponents } from "./components.ts";
import { checkRemoval } from "./removal.ts";
import { warningIfFails } from "./warnings.ts";

const THERMOSTAT_SETTINGS = ["sensor", "output", "heat", "cool"] as const;

/** After these, the new name may be a device's: that of this one, or that of another which was added at the same time. */
const KEEPS_GRANTS = ["ALREADY_EXISTS", "DEADLINE_EXCEEDED", "UNAUTHENTICATED", "UNAVAILABLE"];

/**
 * Blocks refer to the device by id until their rules have the new name.
 *
 * @returns the device, with a warning for each thing that still has the old name
 * @throws MeshError as `devices.rename`
 */
export async function renameDevice(
  components: EditComponents,
  current: CatalogEntry,
  { name, newName, password, secrets }: z.infer<typeof contract.input>,
  call: CallContext,
): Promise<Device> {
  const { calls, endGrants, lookup, renameIn, rules } = components;
  const { node, record } = current;
  const renaming = { from: name, to: newName };
  checkRenaming(components, current, newName, call);
  checkBlocks(components, name);
  await checkNode(components, node);
  const renameCommand = await prepareCommandRename(
    components,
    { ...renaming, node, secrets, settings: record.settings },
    call,
  );
  const warnings: string[] = [];
  call.beginChange?.();
  try {
    // First, so that a wrong password changes nothing.
    warnings.push(...((await renameIn?.grants(renaming, password, call)) ?? []));
    await lookup.viewOnceVisible(node, await calls.call(renameAtOwner, { name, newName, node }, call));
  } catch (error) {
    const isRefused = error instanceof MeshError && !KEEPS_GRANTS.includes(error.code);
    if (isRefused && password !== undefined) await endGrants?.(newName);
    throw error;
  }
  warnings.push(
    ...(await renameInDevices(components, renaming, call)),
    ...((await rules?.follow({ devices: [newName], renaming }, call)) ?? []),
    ...((await renameIn?.views(renaming, call)) ?? []),
    ...(await warningIfFails("Its command did not follow", renameCommand)),
    ...(await warningIfFails("The rights to its old name have not ended", async () => endGrants?.(name))),
  );
  const device = lookup.resolve(newName, node);
  const state = await lookup.stateOf(device);
  if (state.protection?.trip)
    warnings.push(`${newName} stays off until you reset it: It was ${state.protection.trip.text}`);
  return { ...lookup.viewOf(device, state), ...(warnings.length > 0 && { warnings }) };
}

async function checkNode({ lookup, membership }: EditComponents, node: NodeId): Promise<void> {
  requireCapability(membership, node, { capability: "device-changes", to: "rename a device" });
  if (!(await lookup.answers(node)))
    throw new MeshError(
      "UNAVAILABLE",
      `${membership.nameOf(node)} does not answer. Rename the device when it is back`,
    );
}

/** A rule lacks the device until it has the new name, and such a block would end for that time. */
function checkBlocks({ catalog, rules }: EditComponents, name: string): void {
  const infoOf = (device: string) => catalog.find(device)?.info;
  const rule = rules?.blocks().find(({ needs }) => withFormulaInputs(needs, infoOf).includes(name));
  if (rule === undefined) return;
  const message = `The rule ${rule.name} would stop blocking for a moment. Remove its whileUnknown: allow first`;
  throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/protections" });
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
  const stored = catalog.entries().filter(({ record }) => record.definedByRule === undefined);
  const warnings: string[] = [];
  for (const { node, record } of inOrderOfCreation(stored, (each) => ({
    ...each.record.settings,
    name: each.record.name,
  }))) {
    const changed = renamedSettings(record.settings, renaming);
    if (Object.keys(changed).length === 0) continue;
    const update = { ...changed, name: record.name, node, allowPending: true };
    warnings.push(
      ...(await warningIfFails(`The device ${record.name} did not follow`, () =>
        calls.call(updateDevice, update, call),
      )),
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
