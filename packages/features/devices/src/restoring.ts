// Backup and restore of devices.

import { isDeepStrictEqual } from "node:util";
import { defineCollection } from "@pi-controller/document";
import {
  type Difference,
  describeChanges,
  isBeingReplaced,
  type PartComparison,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { fromSharedSettings, toSharedSettings } from "./compat/shared-settings.ts";
import { createDevice, isOutput, updateDevice } from "./contract/index.ts";
import { inOrderOfCreation } from "./creation-order.ts";
import { createAtOwner, updateAtOwner } from "./owner-procedures.ts";
import { type BackupComponents, type SavedDevice, savedDeviceSchema } from "./saved-device.ts";

/** In the mesh document of a restored mesh, by name: devices that wait for a machine to replace their node. */
const lostDevicesCollection = defineCollection({
  name: "lost-devices",
  backup: { part: "devices" },
  schema: savedDeviceSchema,
});

/** @returns undefined if there are none */
export function devicesToSave({
  catalog,
  documents,
  membership,
}: BackupComponents): SavedDevice[] | undefined {
  const present = [...catalog.all().values()].flatMap(([entry]): SavedDevice[] => {
    const { definedByRule, name, settings, topicName, tripsByDefault } = entry.record;
    if (definedByRule !== undefined) return [];
    const values = catalog.valuesOf(entry);
    const protection = catalog.protectionOf(entry);
    return [
      {
        name,
        node: entry.node,
        nodeName: membership.nameOf(entry.node),
        settings: toSharedSettings(settings, protection),
        ...(protection && { protection }),
        ...(tripsByDefault && { tripsByDefault }),
        ...(topicName !== undefined && { topicName }),
        ...(values && { values }),
      },
    ];
  });
  // Otherwise the backups of a half-restored mesh would push out the last ones that have these devices.
  const lost = documents.mesh.collection(lostDevicesCollection).all();
  const saved = [...present, ...lost.filter(({ name }) => !present.some((each) => each.name === name))];
  return saved.length === 0 ? undefined : saved;
}

export async function keepAsLost(
  { documents }: BackupComponents,
  saved: readonly SavedDevice[],
): Promise<void> {
  await documents.mesh.transact((transaction) => {
    for (const device of saved) transaction.put(lostDevicesCollection, device.name, device);
  });
}

/**
 * Creates a lost node's devices on this node, which an admin has chosen to replace it. Outputs begin off.
 *
 * @returns why some of them could not be created; those stay lost, so that the admin can try again
 * @throws MeshError UNAVAILABLE while this node is starting
 */
export async function adoptLost(
  { catalog, documents, local }: BackupComponents,
  node: NodeId,
): Promise<string[]> {
  const lost = documents.mesh.collection(lostDevicesCollection);
  const problems: string[] = [];
  for (const { name, protection, settings, topicName, tripsByDefault, values } of inOrderOfCreation(
    lost.all().filter((each) => each.node === node),
    (each) => ({ ...each.settings, name: each.name }),
  )) {
    try {
      const devices = await local.load();
      if (catalog.find(name) === undefined)
        await devices.editor.create(name, fromSharedSettings(settings), {
          by: "a restore",
          original: { protection, topicName, tripsByDefault },
          values,
        });
      await lost.delete(name);
    } catch (error) {
      if (!(error instanceof MeshError) || error.code === "UNAVAILABLE") throw error;
      problems.push(`${name}: ${error.message}`);
    }
  }
  return problems;
}

export async function forgetLost({ documents }: BackupComponents, node: NodeId): Promise<void> {
  await documents.mesh.transact((transaction) => {
    for (const device of transaction.all(lostDevicesCollection)) {
      if (device.node === node) transaction.delete(lostDevicesCollection, device.name);
    }
  });
}

export function compareDevices(
  components: BackupComponents,
  saved: readonly SavedDevice[],
  request: PartRestoreRequest,
): PartComparison {
  const differences = inOrderOfCreation(saved, ({ name, settings }) => ({ ...settings, name })).flatMap(
    (device) => differenceOf(components, device, request) ?? [],
  );
  return { names: saved.map(({ name }) => name), differences };
}

function differenceOf(
  { catalog, membership }: BackupComponents,
  saved: SavedDevice,
  request: PartRestoreRequest,
): Difference | undefined {
  const { calls, context, successorOf } = request;
  const { name, node: savedNode, nodeName } = saved;
  const settings = fromSharedSettings(saved.settings);
  const found = catalog.find(name);
  const current = found && isBeingReplaced(found.node, request) ? undefined : found;
  const node = successorOf(savedNode, nodeName) ?? current?.node;
  if (node === undefined) {
    const problem = `Its node is not in the mesh. Run pictl backups replace-node ${nodeName} NEW-NODE or, if that does not know it, give a node that name. Then try again`;
    return { name, change: "Create the device", problem };
  }
  const device = { ...settings, name, node };
  // A backup has what each node has published, so it must not get a command signed. The public procedures would sign it.
  const hasCommand = settings.command !== undefined;
  if (current === undefined || (current.record.isMissing === true && current.node === node)) {
    const change = `Create the device on ${membership.nameOf(node)}`;
    const isProtected = saved.protection !== undefined && saved.protection.rules.length > 0;
    return {
      name,
      change,
      ...(isProtected && { caveat: ", tripped: reset it once the rules that protect it are back" }),
      apply: () => recreate({ ...saved, node, nodeName: membership.nameOf(node) }, request),
    };
  }
  if (current.node === node && isDeepStrictEqual(current.record.settings, settings)) return undefined;
  const now = { ...current.record.settings, node: membership.nameOf(current.node) };
  const removed = Object.fromEntries(Object.keys(now).map((setting) => [setting, undefined]));
  const change = describeChanges(now, { ...removed, ...settings, node: membership.nameOf(node) });
  if (hasCommand && current.node !== node) {
    const problem = `It has a command, so move it to ${membership.nameOf(node)} yourself, and try again`;
    return { name, change: change ?? "Move it", problem };
  }
  const update = { ...device, replace: true };
  const apply = () =>
    hasCommand ? calls.call(updateAtOwner, update, context) : calls.call(updateDevice, update, context);
  return { name, change: change ?? "Restore its settings", apply };
}

/** @throws MeshError as `devices.create` */
async function recreate(
  { name, node, protection, settings, topicName, tripsByDefault, values }: SavedDevice,
  { calls, context }: PartRestoreRequest,
): Promise<unknown> {
  const device = { ...fromSharedSettings(settings), name, node, ...(values && { values }) };
  if ((protection ?? topicName) !== undefined || (isOutput(settings.kind) && tripsByDefault !== true))
    return calls.call(
      createAtOwner,
      { ...device, original: { protection, topicName, tripsByDefault } },
      context,
    );
  return values === undefined && settings.command === undefined
    ? calls.call(createDevice, device, context)
    : calls.call(createAtOwner, device, context);
}
