// The last values of the devices of a node that is out of reach.
import type { DeviceState } from "@pi-controller/device-model";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import type { DevicesContext } from "../ports.ts";
import { READINGS_KEY, readingsCollection } from "../records.ts";
import { unitsOf } from "./protocol.ts";

interface Reading {
  readonly values: DeviceState["values"];
  /** See `unitsOf`. */
  readonly units: string;
}

/** By node: the states that this node has last received from it, by name. */
export type SeenStates = Map<
  NodeId,
  { readonly atMs: number; readonly get: (name: string) => Reading | undefined }
>;

export interface LastKnownComponents extends Pick<DevicesContext, "documents" | "now"> {
  readonly catalog: Pick<DeviceCatalog, "publishedWithId">;
  readonly seenStates: SeenStates;
}

export function rememberStates(
  { now, seenStates }: LastKnownComponents,
  node: NodeId,
  states: Pick<ReadonlyMap<string, Reading>, "get">,
): void {
  seenStates.set(node, { atMs: now(), get: (name) => states.get(name) });
}

/** Adds what this node has last seen of a device or, if that is newer, what the device's node has last published. */
export function withLastKnown(
  { catalog, documents, seenStates }: LastKnownComponents,
  { info, node, pending, record }: CatalogEntry,
  state: DeviceState,
): DeviceState {
  // The node has not heard of a pending rename.
  const { name } = (pending && catalog.publishedWithId({ id: record.id, node })) ?? record;
  const seen = seenStates.get(node);
  const published = documents.node(node).collection(readingsCollection).get(READINGS_KEY);
  const [latest] = [
    { atMs: seen?.atMs ?? 0, ...seen?.get(name) },
    { atMs: published?.atMs ?? 0, ...published?.readings.find((each) => each.name === name) },
  ]
    .filter(({ units, values = {} }) => Object.keys(values).length > 0 && units === unitsOf(info))
    .sort((one, other) => other.atMs - one.atMs);
  if (latest?.values === undefined) return state;
  return { ...state, lastKnown: { values: latest.values, at: new Date(latest.atMs).toISOString() } };
}
