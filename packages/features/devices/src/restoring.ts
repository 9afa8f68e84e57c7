// Backup and restore of devices.

import { isDeepStrictEqual } from "node:util";
import { type DeviceState, regulatedBy } from "@pi-controller/device-model";
import { totalChannelOf } from "@pi-controller/device-model/totals";
import {
  type Difference,
  describeChanges,
  isBeingReplaced,
  type PartComparison,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import type { Task } from "@pi-controller/feature/recovery";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { CatalogEntry } from "./catalog.ts";
import type { Belongings } from "./changes/pending-move.ts";
import { type DeviceSettings, isOutput, updateDevice } from "./contract/index.ts";
import { inOrderOfCreation } from "./creation-order.ts";
import { isSetByRule } from "./kinds/carried-wishes.ts";
import { ownCountOf } from "./kinds/counter.ts";
import type { DevicePlan } from "./kinds/kind.ts";
import { checkWiring, planDevice } from "./local/plan.ts";
import { createAtOwner, updateAtOwner } from "./owner-procedures.ts";
import type { Arrival, DeviceRecord, StoredProtection } from "./records.ts";
import { savedBlocksOn } from "./saved-blocks.ts";
import { type BackupComponents, type SavedDevice } from "./saved-device.ts";
import { UNKNOWN } from "./states.ts";

/** @returns undefined if there are none */
export async function devicesToSave(components: BackupComponents): Promise<SavedDevice[] | undefined> {
  const { local, membership } = components;
  // A replacement continues counters from there, and should be no further behind than a restore.
  await local.loaded?.publishTotals();
  const saved = (await Promise.all(membership.all().map((node) => devicesOf(components, node))))
    .flat()
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  return saved.length === 0 ? undefined : saved;
}

/** A node that does not answer contributes its last known totals. */
export async function devicesOf(components: BackupComponents, node: NodeId): Promise<SavedDevice[]> {
  const { api, catalog, membership } = components;
  const all = [...catalog.all().values()].map(([entry]) => entry);
  const own = all.filter((entry) => entry.node === node && entry.record.definedByRule === undefined);
  const needsStates = own.some(({ record: { settings } }) => settings.kind === "counter" || isPlug(settings));
  const stateOf = needsStates ? await (await api.load()).lookup.statesOf(node) : undefined;
  const regulated = new Set(all.flatMap(({ info }) => regulatedBy(info)));
  return own.map((entry) => {
    const { id, name, settings, topicName, tripsByDefault } = entry.record;
    const state = stateOf?.(entry) ?? UNKNOWN;
    const values = catalog.valuesOf(entry);
    const protection = protectionOf(components, entry);
    const total = totalOf(entry.record, state);
    return {
      id,
      name,
      node,
      nodeName: membership.nameOf(node),
      settings,
      ...(protection && { protection }),
      ...(tripsByDefault && { tripsByDefault }),
      ...(topicName !== undefined && { topicName }),
      ...(values && { values }),
      ...(total && { total }),
      ...(isPlug(settings) && (regulated.has(name) || isSetByRule(state)) && { isSetByRule: true }),
    };
  });
}

/** A device also waits for the blocks that were saved while its node was down. */
function protectionOf(components: BackupComponents, entry: CatalogEntry): StoredProtection | undefined {
  const published = components.catalog.protectionOf(entry);
  const rules = [...new Set([...(published?.rules ?? []), ...savedBlocksOn(components, entry)])];
  return rules.length === 0 ? published : { ...published, rules };
}

/**
 * Only the reading is saved. `today` may be another day's by the time of a restore, and `consumed` has to restart at zero,
 * because Home Assistant takes a fall to any other value as new consumption.
 */
function totalOf(record: DeviceRecord, { lastKnown, values }: DeviceState): SavedDevice["total"] {
  const count = ownCountOf(record, lastKnown?.values ?? values);
  const unit = totalChannelOf(record)?.unit;
  return count === undefined || unit === undefined ? undefined : { count, unit };
}

function isPlug({ kind, mqtt }: DeviceSettings): boolean {
  return isOutput(kind) && mqtt !== undefined;
}

/** Creates a lost node's devices on this node, which an admin has chosen to replace it. Outputs begin off. */
export function takeOverDevices(components: BackupComponents, all: readonly SavedDevice[]): Task[] {
  return inOrderOfCreation(all, ({ name, settings }) => ({ ...settings, name })).map((saved) => ({
    key: saved.name,
    title: saved.name,
    async run() {
      const { editor } = await components.local.load();
      if (components.catalog.find(saved.name) === undefined)
        await editor.create(saved.name, saved.settings, {
          by: "a restore",
          ...belongingsOf(components, saved),
        });
    },
  }));
}

/** The hardware that a device occupies on a node. */
type Wired = DevicePlan & Pick<SavedDevice, "name" | "node">;

export async function compareDevices(
  components: BackupComponents,
  saved: readonly SavedDevice[],
  request: PartRestoreRequest,
): Promise<PartComparison> {
  const names = saved.map(({ name }) => name);
  const wired = components.catalog
    .entries()
    .filter(({ record }) => !names.includes(record.name))
    .map(({ node, record }): Wired => ({ ...record, node }));
  const differences: Difference[] = [];
  for (const device of inOrderOfCreation(saved, ({ name, settings }) => ({ ...settings, name }))) {
    const difference = await differenceOf(components, device, request, wired);
    if (difference !== undefined) differences.push(difference);
  }
  return { names, differences };
}

/** @param wired the devices that the nodes have by the time that this one is restored. It is added to them */
async function differenceOf(
  components: BackupComponents,
  saved: SavedDevice,
  request: PartRestoreRequest,
  wired: Wired[],
): Promise<Difference | undefined> {
  const { catalog, membership } = components;
  const { calls, context, successorOf } = request;
  const { name, node: savedNode, nodeName, settings } = saved;
  const found = catalog.find(name);
  const current = found && isBeingReplaced(found.node, request) ? undefined : found;
  const node = successorOf(savedNode, nodeName) ?? current?.node;
  if (node === undefined) {
    const problem = `Its node is not in the mesh. Run pictl backups replace-node ${nodeName} NEW-NODE or, if that does not know it, give a node that name. Then try again`;
    return { name, change: "Create the device", problem };
  }
  // In a trial, the devices of different nodes share one header.
  const clash = request.isTrial === true ? undefined : await wire(components, saved, node, wired);
  const device = { ...settings, name, node };
  // A backup has what each node has published, so it must not get a command signed. The public procedures would sign it.
  const hasCommand = settings.command !== undefined;
  if (current === undefined || (current.record.isMissing === true && current.node === node)) {
    const change = `Create the device on ${membership.nameOf(node)}`;
    if (clash !== undefined) return { name, change, problem: clash };
    const hasBlocks = (saved.protection?.rules.length ?? 0) > 0;
    return {
      name,
      change: hasBlocks ? `${change}. It stays off until the rules that protect it are back` : change,
      apply: () => recreate(components, saved, node, request),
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
  if (clash !== undefined) return { name, change: change ?? "Restore its settings", problem: clash };
  const update = { ...device, replace: true };
  const apply = () =>
    hasCommand ? calls.call(updateAtOwner, update, context) : calls.call(updateDevice, update, context);
  return { name, change: change ?? "Restore its settings", apply };
}

/** Adds a device to `wired`, unless another one there has its pin or address. @returns that clash, with advice */
async function wire(
  { membership, names, sensors }: BackupComponents,
  { name, settings }: SavedDevice,
  node: NodeId,
  wired: Wired[],
): Promise<string | undefined> {
  // Only a device without hardware, such as a thermostat, needs other devices for its plan. Its node reports any other refusal.
  const plan = await planDevice(settings, { sensors, self: { name, node }, devices: () => [] }).catch(
    () => undefined,
  );
  if (plan === undefined) return undefined;
  try {
    checkWiring(
      plan,
      wired.filter((each) => each.node === node),
      names,
    );
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return `On ${membership.nameOf(node)}, ${error.message}. Move or delete that device first`;
  }
  wired.push({ ...plan, name, node });
  return undefined;
}

/** @throws MeshError as `devices.create` */
async function recreate(
  components: BackupComponents,
  saved: SavedDevice,
  node: NodeId,
  { calls, context, occasion }: PartRestoreRequest,
): Promise<void> {
  const { api, now } = components;
  const { name } = saved;
  const { arrival, ...belongings } = belongingsOf(components, saved);
  // The history feature fetches the device's days from there, as after a move off a dead node.
  const former = occasion === "replacement" && { formerPlaces: [{ node: saved.node, name, untilMs: now() }] };
  const device = { ...saved.settings, ...belongings, name, node };
  const created = await calls.call(createAtOwner, { ...device, arrival: { ...arrival, ...former } }, context);
  await (await api.load()).lookup.viewOnceVisible(node, created);
}

/** A restored device arrives like a moved one. It gets a new id only if it had none, or if a renamed device still has it. */
function belongingsOf(
  { catalog, newId }: BackupComponents,
  saved: SavedDevice,
): Belongings & { readonly arrival: Arrival } {
  const { id, name, protection, topicName, total, tripsByDefault, values } = saved;
  const isTaken = catalog.entries().some(({ record }) => record.id === id && record.name !== name);
  return {
    arrival: {
      id: id === undefined || isTaken ? newId() : id,
      isRestored: true,
      isSetByRule: saved.isSetByRule,
      total,
    },
    original: { protection, topicName, tripsByDefault },
    ...(values && { values }),
  };
}
