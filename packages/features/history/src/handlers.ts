// The procedure handlers. Loaded on first use.

import type { DeviceInfo } from "@pi-controller/device-model";
import type { MeshContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import type { FileToDownload } from "@pi-controller/procedures/download";
import { csvDialect } from "@pi-controller/runtime/csv";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { NODE_SERIES } from "./bucket.ts";
import type { ChangeLog } from "./changes/change-log.ts";
import { queryChanges } from "./changes/query.ts";
import { changesTable } from "./changes/table.ts";
import type { Wording } from "./changes/text.ts";
import {
  type Changes,
  type ChangesPeriod,
  type ChangesQuery,
  getDeviceHistory,
  getNodeHistory,
  type History,
  listDeviceChanges,
  type Period,
  type StoredHistory,
} from "./contract/index.ts";
import { exportCsv } from "./csv.ts";
import { csvFile } from "./csv-file.ts";
import type { LocalHistory } from "./local-history.ts";
import { queryHistory } from "./query.ts";
import type { Devices } from "./recording/sources.ts";

export interface HandlerComponents extends Pick<MeshContext, "calls" | "nodes" | "now" | "timeZone"> {
  readonly changes: ChangeLog;
  readonly devices: Pick<Devices, "get">;
  readonly history: LocalHistory;
  readonly wording: Wording;
}

type OfDevice = { readonly name: string; readonly node?: NodeId | undefined };
type DeviceQuery = Period & OfDevice;
type NodeQuery = Period & { readonly node: NodeId };
type Localized = { readonly locale?: string | undefined };

export async function readDevice(
  components: HandlerComponents,
  query: DeviceQuery,
  call: CallContext,
): Promise<History> {
  const { isNode, node } = components.devices.get(query.name) ?? {};
  if (isNode === true && query.node === node) {
    // The history of a deleted device that had the node's name stays readable until it is erased.
    const wasDevice = (await components.history.columns()).some(({ series }) => series === query.name);
    if (!wasDevice) return readSeries(components, NODE_SERIES, query);
  }
  if (query.node !== undefined)
    return labeled(await readSeries(components, query.name, query), components.devices.get(query.name));
  return components.calls.call(getDeviceHistory, { ...query, node: nodeOf(components, query.name) }, call);
}

/** Labels are not stored, so they also apply to what was recorded before they were given. */
function labeled(history: History, device: DeviceInfo | undefined): History {
  const channels = history.channels.flatMap((channel) => {
    const { displayName, hidden } = device?.channels.find(({ name }) => name === channel.name) ?? {};
    return hidden === true ? [] : { ...channel, ...(displayName !== undefined && { displayName }) };
  });
  return { ...history, channels };
}

export async function readChanges(
  components: HandlerComponents,
  query: ChangesQuery & OfDevice,
  call: CallContext,
): Promise<Changes> {
  const { calls, changes, devices, history, nodes, now, wording } = components;
  const { name } = query;
  if (query.node === undefined)
    return calls.call(listDeviceChanges, { ...query, node: nodeOf(components, name) }, call);
  const device = devices.get(name);
  const isHere = device?.node === nodes.self;
  const channels = isHere
    ? device.channels
    : (await history.columns()).filter(({ series }) => series === name);
  const found = await queryChanges(changes, { name, channels, wording }, query, now());
  if (found === undefined && channels.length === 0) throw noHistory(nodes, nameIn(devices, name));
  const timeZone = components.timeZone();
  return { node: nodes.self, items: [], nextCursor: null, ...found, ...(timeZone && { timeZone }) };
}

export async function exportChanges(
  components: HandlerComponents,
  { locale, ...query }: ChangesPeriod & OfDevice & Localized,
  call: CallContext,
): Promise<FileToDownload> {
  const { calls, timeZone } = components;
  // Without the node, each page would pass through the dispatcher twice, and be copied each time.
  const node = query.node ?? nodeOf(components, query.name);
  const read = (page: ChangesQuery) => calls.call(listDeviceChanges, { ...query, ...page, node }, call);
  const name = nameIn(components.devices, query.name);
  return csvFile(`${name}-changes.csv`, await changesTable(name, read), csvDialect(locale, timeZone()));
}

export function nodeOf({ devices }: HandlerComponents, name: string): NodeId {
  const node = devices.get(name)?.node;
  if (node !== undefined) return node;
  const advice = "For the history of a deleted device, also give the node that it was on";
  throw new MeshError("NOT_FOUND", `There is no device called ${name}. ${advice}`);
}

export function readNode(components: HandlerComponents, query: NodeQuery): Promise<History> {
  return readSeries(components, NODE_SERIES, query);
}

async function readSeries(
  { devices, history, nodes, now, timeZone }: HandlerComponents,
  series: string,
  period: Period,
): Promise<History> {
  const found = await queryHistory(history, series, period, { nowMs: now(), timeZone: timeZone() });
  if (found === undefined) throw noHistory(nodes, nameIn(devices, series));
  return { node: nodes.self, ...found };
}

export async function exportDevice(
  components: HandlerComponents,
  { name, node = nodeOf(components, name), locale, ...period }: DeviceQuery & Localized,
  call: CallContext,
): Promise<FileToDownload> {
  const { calls, now, timeZone } = components;
  const read = (part: Period) => calls.call(getDeviceHistory, { name, node, ...part }, call);
  return exportCsv({ kind: "device", name: nameIn(components.devices, name), read }, period, {
    nowMs: now(),
    timeZone: timeZone(),
    dialect: csvDialect(locale, timeZone()),
  });
}

export function exportNode(
  { calls, nodes, now, timeZone }: HandlerComponents,
  { node, locale, ...period }: NodeQuery & Localized,
  call: CallContext,
): Promise<FileToDownload> {
  const read = (part: Period) => calls.call(getNodeHistory, { node, ...part }, call);
  return exportCsv({ kind: "node", name: nodes.nameOf(node), read }, period, {
    nowMs: now(),
    timeZone: timeZone(),
    dialect: csvDialect(locale, timeZone()),
  });
}

export async function listDevices(
  { history }: HandlerComponents,
  { requester }: CallContext,
): Promise<StoredHistory[]> {
  const recording = new Set(history.recorder.columns().map(({ series }) => series));
  const maySee = (name: string) =>
    requester.refusal({ verb: "get", resource: "devices", name }) === undefined;
  return [...Map.groupBy(await history.columns(), ({ series }) => series)]
    .filter(([name]) => name !== NODE_SERIES && maySee(name))
    .map(([name, channels]) => ({ name, channels, isRecording: recording.has(name) }))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
}

export async function eraseDevice(
  { changes, history, nodes }: HandlerComponents,
  name: string,
): Promise<void> {
  // The changes go first, so that a deletion that fails halfway is still listed, and can be repeated.
  const hadChanges = await changes.erase(name);
  if ((await history.columns()).some(({ series }) => series === name)) await history.erase(name);
  else if (!hadChanges) throw noHistory(nodes, name);
}

export function nameIn(devices: HandlerComponents["devices"], id: string): string {
  return devices.get(id)?.renamedTo ?? id;
}

function noHistory(nodes: HandlerComponents["nodes"], name: string): MeshError {
  return new MeshError("NOT_FOUND", `${nodes.nameOf(nodes.self)} has no history of a device called ${name}`);
}
