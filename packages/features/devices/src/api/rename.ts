// Renames a device, and everything that refers to it.
import type { Renaming } from "@pi-controller/device-model";
import { type CallContext, demand } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import type * as z from "zod";
import type { CatalogEntry } from "../catalog.ts";
import { renameAmong } from "../changes/open-changes.ts";
import { type renameDevice as contract, type Device, updateDevice } from "../contract/index.ts";
import { inOrderOfCreation } from "../creation-order.ts";
import { demandEffects } from "../demand-effects.ts";
import type { PlacedDevice } from "../effects.ts";
import { checkNameIsFree } from "../local/check-new-device.ts";
import { renameAtOwner } from "../owner-procedures.ts";
import { formerNamesOf, renamedSettings } from "../references.ts";
import { checkBlocks } from "./check-blocks.ts";
import { prepareCommandRename } from "./command-signing.ts";
import type { EditComponents } from "./components.ts";
import { nameStillInUse } from "./pending.ts";
import { checkRemoval } from "./removal.ts";
import { noteRunningOutputs } from "./stopped-outputs.ts";
import { lacksBlocks, warningIfFails } from "./warnings.ts";

type Request = z.infer<typeof contract.input>;

/** After these errors, the device may have been renamed anyway. */
const UNCERTAIN_CODES = ["DEADLINE_EXCEEDED", "UNAVAILABLE"];

/**
 * Blocks refer to the device by id until their rules have the new name. A repeated request finishes a rename that was interrupted.
 *
 * @returns the device, with a warning for each thing that still has the old name, and each output that was left off
 * @throws MeshError as `devices.rename`
 */
export async function renameDevice(
  components: EditComponents,
  request: Request,
  call: CallContext,
): Promise<Device> {
  const { catalog, changes, lookup } = components;
  const { name, newName, node } = request;
  const open = changes.loaded
    ?.open(node)
    .find((each) => renameAmong(each)?.name === name && each.published?.name === newName);
  if (open?.published !== undefined && name !== newName) {
    const cancel = async () => changes.loaded?.cancel(open, call, ({ change }) => change.part === "name");
    return undoRename(components, { ...open.published, node: open.node }, { ...request, cancel }, call);
  }
  const renamed = catalog.find(newName);
  if (renamed === undefined || !formerNamesOf(components, renamed).includes(name))
    return beginRename(components, lookup.resolve(name, node), request, call);
  const device = lookup.placed(lookup.resolve(newName, node));
  demandRights(components, device, request, call);
  return renameEverywhere(components, device, request, call);
}

/**
 * Takes back a rename that the device's node has not applied, also in all that has followed it.
 *
 * @param published the device as its node runs it
 * @param request from the pending name to the published one. `cancel` withdraws the change
 * @throws MeshError as `devices.rename`
 */
export async function undoRename(
  components: EditComponents,
  published: PlacedDevice & { readonly id: string },
  { cancel, ...request }: Request & { readonly cancel: () => Promise<void> },
  call: CallContext,
): Promise<Device> {
  const { name, newName } = request;
  demandRights(components, published, request, call);
  demandLastingRights(call);
  checkBlocks(components, name);
  // The rules and rights of the two devices could not be told apart.
  const other = components.catalog
    .entries()
    .find(({ record }) => record.id !== published.id && [name, newName].includes(record.name));
  if (other !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Another device is now called ${other.record.name}. Delete that device first`,
    );
  return renameEverywhere(components, published, { ...request, commit: cancel }, call);
}

async function beginRename(
  components: EditComponents,
  current: CatalogEntry,
  request: Request,
  call: CallContext,
): Promise<Device> {
  const { calls, changes, lookup } = components;
  const { name, newName } = request;
  const { node } = current;
  demandRights(components, lookup.placed(current), request, call);
  checkRenaming(components, current, newName);
  checkBlocks(components, name);
  const isUp = await lookup.answers(node);
  if (!isUp) checkPending(components, current, request, call);
  const commit = async (): Promise<unknown> =>
    isUp
      ? lookup.viewOnceVisible(node, await calls.call(renameAtOwner, { name, newName, node }, call))
      : (await changes.load()).rename(current, newName, call);
  return renameEverywhere(components, lookup.placed(current), { ...request, commit }, call);
}

/** Each step skips what already has the new name. @param request its `commit` renames the device itself */
async function renameEverywhere(
  components: EditComponents,
  { node, settings }: PlacedDevice,
  { commit, name, newName, password, secrets }: Request & { readonly commit?: () => Promise<unknown> },
  call: CallContext,
): Promise<Device> {
  const { endGrants, lookup, renameIn, rules } = components;
  const renaming = { from: name, to: newName };
  const renameCommand = await prepareCommandRename(
    components,
    { ...renaming, node, secrets, settings },
    call,
  );
  const stoppedOutputs = await noteRunningOutputs(components, name);
  call.beginChange?.();
  // First, so that a wrong password changes nothing.
  const grants = await renameIn?.grants(renaming, password, call);
  await commit?.().catch(async (error: unknown) => {
    if (error instanceof MeshError && !UNCERTAIN_CODES.includes(error.code)) await grants?.undo();
    throw error;
  });
  const warnings = [
    ...(await renameInDevices(components, renaming, call)),
    ...((await rules?.follow({ devices: [newName], renaming }, call)) ?? []),
    ...((await renameIn?.views(renaming, call)) ?? []),
    ...(await warningIfFails("Its command did not follow", renameCommand)),
    ...(await warningIfFails("The rights to its old name have not ended", async () => endGrants?.(name))),
    ...(await stoppedOutputs()),
  ];
  const device = lookup.resolve(newName, node);
  const state = await lookup.stateOf(device);
  const { rules: blocking = [], trip } = state.protection ?? {};
  const missing = (trip?.awaits ?? trip?.thenAwaits ?? []).filter((rule) => !blocking.includes(rule));
  if (missing.length > 0) warnings.push(lacksBlocks(newName, missing));
  else if (trip !== undefined) warnings.push(`${newName} stays off until you reset it: It was ${trip.text}`);
  return { ...lookup.viewOf(device, state), ...(warnings.length > 0 && { warnings }) };
}

function checkPending(
  { catalog, membership }: EditComponents,
  { node }: CatalogEntry,
  { allowPending, newName }: Request,
  call: CallContext,
): void {
  const nodeName = membership.nameOf(node);
  if (allowPending !== true) throw new MeshError("UNAVAILABLE", `${nodeName} does not answer`, NEEDS_PENDING);
  demandLastingRights(call);
  if (catalog.publishedAt({ name: newName, node }) !== undefined)
    throw nameStillInUse(newName, nodeName, "newName");
}

/** A node checks a pending rename when it is back, and by then the rights for the old name alone have ended. */
function demandLastingRights({ requester }: CallContext): void {
  for (const verb of ["update", "delete"] as const) demand(requester, { verb, resource: "devices" });
}

/** A rename needs the rights to delete the device, and to add one of the new name. */
function demandRights(
  components: EditComponents,
  device: PlacedDevice,
  { name, newName }: Request,
  { requester }: CallContext,
): void {
  demand(requester, { verb: "create", resource: "devices" });
  demand(requester, { verb: "delete", resource: "devices", name });
  demandEffects(components, requester, { before: { ...device, name } });
  demandEffects(components, requester, { after: { ...device, name: newName } });
}

function checkRenaming(components: EditComponents, current: CatalogEntry, newName: string): void {
  const { catalog } = components;
  const { node, pending, record } = current;
  const { id, name } = record;
  checkRemoval(current);
  if (newName === name) throw fieldError("Invalid device", "newName", "must differ from its present name");
  checkNameIsFree(components, newName, { field: "newName" });
  if (catalog.all().get(name)?.length !== 1)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Several nodes have a device called ${name}. Delete all but one first`,
    );
  if (pending?.state === "failed" || catalog.publishedWithId({ id, node }) === undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${name} has a pending change. Wait for its node, or cancel the change first`,
    );
}

/** Formulas and thermostats. @returns a warning for each that keeps the old name */
export async function renameInDevices(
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
    if (changed === undefined) continue;
    const update = { ...changed, name: record.name, node, allowPending: true };
    warnings.push(
      ...(await warningIfFails(`The device ${record.name} did not follow`, () =>
        calls.call(updateDevice, update, call),
      )),
    );
  }
  return warnings;
}
