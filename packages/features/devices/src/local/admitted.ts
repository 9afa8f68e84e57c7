// Devices that wait for the write of their group.
import type { NodeId } from "@pi-controller/schema";
import type { DeviceCatalog, Namesakes } from "../catalog.ts";
import { infoOf } from "../device-info.ts";
import type { DeviceRecord, StoredProtection } from "../records.ts";

/** A new or edited device that has passed its checks and holds its pins. */
export interface AdmittedDevice {
  readonly record: DeviceRecord;
  /** Inherited from a backup, or from the node that the device is moved from. */
  readonly protection?: StoredProtection | undefined;
}

export function recordsOf(devices: readonly AdmittedDevice[]): DeviceRecord[] {
  return devices.map(({ record }) => record);
}

/** A node's records as they will be once it has stored the admitted ones. An edited device keeps its position. */
export function recordsWith(
  stored: readonly DeviceRecord[],
  admitted: readonly DeviceRecord[],
): DeviceRecord[] {
  return [...new Map([...stored, ...admitted].map((record) => [record.id, record])).values()];
}

export type Listing = Pick<DeviceCatalog, "all" | "entries">;

/** The catalog as it will be once a node has stored these devices, so that the members of a group are checked against each other. */
export function catalogWith(catalog: Listing, node: NodeId, records: readonly DeviceRecord[]): Listing {
  const added = records.map((record) => ({ node, record, info: infoOf(record, node) }));
  const isKept = (entry: Namesakes[number]): boolean =>
    entry.node !== node || !records.some(({ id }) => id === entry.record.id);
  const all = (): Map<string, Namesakes> => {
    const index = new Map(catalog.all());
    for (const entry of added)
      index.set(entry.record.name, [entry, ...(index.get(entry.record.name) ?? []).filter(isKept)]);
    return index;
  };
  return { all, entries: () => [...catalog.entries().filter(isKept), ...added] };
}
