// Cancels the changes of a device that its node has not applied.
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { moveAmong, type OpenChanges, renameAmong } from "../changes/open-changes.ts";
import type { Device } from "../contract/index.ts";
import { demandEffects } from "../demand-effects.ts";
import { checkBlocks } from "./check-blocks.ts";
import { prepareCommand } from "./command-signing.ts";
import type { EditComponents } from "./components.ts";
import { followName } from "./follow-name.ts";
import { moveDevice } from "./move.ts";

/**
 * Cancelling needs the same rights as an edit that undoes the change.
 *
 * @returns the warnings from moving or renaming the device back
 * @throws MeshError as `devices.cancel`
 */
export async function cancelChange(
  components: EditComponents,
  { name, node }: { readonly name: string; readonly node?: NodeId | undefined },
  call: CallContext,
): Promise<string[]> {
  const named = components.changes.open(node).filter((each) => each.name === name);
  // If the node that a device has left is down too, it has a deletion of the same name.
  const open = named.find((each) => moveAmong(each) !== undefined) ?? named[0];
  if (open === undefined) {
    components.lookup.resolve(name, node);
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The device ${components.names.nameOf(name)} has no pending change`,
    );
  }
  const move = moveAmong(open);
  if (move === undefined) return cancelInPlace(components, open, call);
  // A node keeps running a device that its new node has refused.
  const stayed = components.catalog
    .entries()
    .find((each) => each.node === move.from && each.record.id === move.device.record.id);
  if (stayed === undefined) {
    const advice = `move ${components.names.nameOf(name)} back to ${components.membership.nameOf(move.from)}`;
    return warningsOf(moveBack(components, move, call), advice);
  }
  const { device: _device, ...carried } = move;
  checkCancellation(components, open, call);
  await components.changeEditor.takeBack(stayed, open.node, carried, call);
  return [];
}

async function cancelInPlace(
  components: EditComponents,
  open: OpenChanges,
  call: CallContext,
): Promise<string[]> {
  const { changeEditor } = components;
  checkCancellation(components, open, call);
  const [rename, { published }] = [renameAmong(open), open];
  if (rename === undefined || published?.id !== rename.id)
    return changeEditor.cancel(open, call).then(() => []);
  // An earlier release has saved this rename, and has given the new name to all that refers to the device.
  const [from, to] = [rename.name, published.name];
  if (components.catalog.entries().some(({ record }) => record.name === to && record.id !== published.id))
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Another device is now called ${to}. Delete that device first`,
    );
  checkBlocks(components, from);
  await changeEditor.cancel(open, call, ({ change }) => change.part === "name");
  const warnings = await followName(components, { from, to }, call);
  const { roles, tokens } = components.renameIn?.using(from) ?? {};
  if (roles === true || tokens === true) warnings.push(`Replace ${from} with ${to} in roles and API tokens`);
  if (open.parts.length > 1) warnings.push(`The other changes of ${to} are still pending`);
  return warnings;
}

function checkCancellation(
  components: EditComponents,
  { intended, name, node, published }: OpenChanges,
  call: CallContext,
): void {
  const isElsewhere = components.catalog
    .entries()
    .some(({ record }) => record.name === name || record.id === published?.id);
  if (intended === undefined && published !== undefined && isElsewhere)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${components.names.nameOf(name)} has moved to another node. Move it back instead`,
    );
  const [before, after] = [intended, published].map((each) => each && { ...each, node });
  demandEffects(components, call.requester, { before, after });
}

async function moveBack(
  components: EditComponents,
  { device, formerSettings: settings, from: node }: NonNullable<ReturnType<typeof moveAmong>>,
  call: CallContext,
): Promise<Device> {
  const before = components.lookup.placed(device);
  const after = { name: before.name, node, settings };
  demandEffects(components, call.requester, { before, after });
  const afterMoving = await prepareCommand(
    components,
    { request: { name: before.name, node }, before, after },
    call,
  );
  return moveDevice(
    components,
    device,
    { ...after, allowPending: true, keepsTotal: true, afterMoving },
    call,
  );
}

/** @param advice the edit to make instead if a command's secrets are needed, which a cancellation does not take */
async function warningsOf(cancelling: Promise<Device>, advice: string): Promise<string[]> {
  try {
    return (await cancelling).warnings ?? [];
  } catch (error) {
    const [first] = error instanceof MeshError ? (error.details.fields ?? []) : [];
    if (first?.field !== "secrets") throw error;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `To cancel this change, ${advice}: the secrets ${first.message}`,
    );
  }
}
