// The procedure handlers. Loaded on first use.

import type { MeshContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import type { FileToDownload } from "@pi-controller/procedures/download";
import { csvDialect } from "@pi-controller/runtime/csv";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { NODE_SERIES } from "./bucket.ts";
import {
  getDeviceHistory,
  getNodeHistory,
  type History,
  type Period,
  type StoredHistory,
} from "./contract/index.ts";
import { exportCsv } from "./csv.ts";
import type { LocalHistory } from "./local-history.ts";
import { queryHistory } from "./query.ts";
import type { Devices } from "./recording/sources.ts";

export interface HandlerComponents extends Pick<MeshContext, "calls" | "nodes" | "now" | "timeZone"> {
  readonly devices: Pick<Devices, "get">;
  readonly history: LocalHistory;
}

type DeviceQuery = Period & { readonly name: string; readonly node?: NodeId | undefined };
type NodeQuery = Period & { readonly node: NodeId };
type Localized = { readonly locale?: string | undefined };

export async function readDevice(
  components: HandlerComponents,
  query: DeviceQuery,
  call: CallContext,
): Promise<History> {
  if (query.node !== undefined) return readSeries(components, query.name, query);
  const node = components.devices.get(query.name)?.node;
  if (node !== undefined) return components.calls.call(getDeviceHistory, { ...query, node }, call);
  const advice = "For the history of a deleted device, also give the node that it was on";
  throw new MeshError("NOT_FOUND", `There is no device called ${query.name}. ${advice}`);
}

export function readNode(components: HandlerComponents, query: NodeQuery): Promise<History> {
  return readSeries(components, NODE_SERIES, query);
}

async function readSeries(
  { history, nodes, now, timeZone }: HandlerComponents,
  series: string,
  period: Period,
): Promise<History> {
  const found = await queryHistory(history, series, period, { nowMs: now(), timeZone: timeZone() });
  if (found === undefined) throw noHistory(nodes, series);
  return { node: nodes.self, ...found };
}

export function exportDevice(
  { calls, now, timeZone }: HandlerComponents,
  { name, node, locale, ...period }: DeviceQuery & Localized,
  call: CallContext,
): Promise<FileToDownload> {
  const read = (part: Period) => calls.call(getDeviceHistory, { name, node, ...part }, call);
  return exportCsv({ kind: "device", name, read }, period, {
    nowMs: now(),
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

export async function eraseDevice({ history, nodes }: HandlerComponents, name: string): Promise<void> {
  if (!(await history.columns()).some(({ series }) => series === name)) throw noHistory(nodes, name);
  await history.erase(name);
}

function noHistory(nodes: HandlerComponents["nodes"], name: string): MeshError {
  return new MeshError("NOT_FOUND", `${nodes.nameOf(nodes.self)} has no history of a device called ${name}`);
}
