// Works out each device's name from the records of renames, so that all nodes agree without asking each other.
import { hash } from "node:crypto";
import type { DeviceNames } from "@pi-controller/device-model";

export interface NameRecord {
  /** The device's id. */
  readonly device: string;
  readonly name: string;
  /** Of the records with one name, the highest rank has it. The others are mostly those of deleted devices. */
  readonly rank?: number | undefined;
}

export type NameTable = Pick<DeviceNames, "idOf" | "nameOf">;

const MAX_NAME_LENGTH = 63;
const SUFFIX_LENGTH = 5;

/** Pairs every id with one name, and every name with one id. Whatever no record affects is its own partner. */
export function nameTable(records: readonly NameRecord[]): NameTable {
  const names = new Map<string, string>();
  const ids = new Map<string, string>();
  function pair(id: string, name: string): void {
    names.set(id, name);
    ids.set(name, id);
  }
  const ranked = records.toSorted(
    (one, other) => (other.rank ?? 0) - (one.rank ?? 0) || (one.device < other.device ? -1 : 1),
  );
  for (const { device, name } of ranked) if (!ids.has(name)) pair(device, name);
  for (const { device, name } of ranked) if (!names.has(device)) pair(device, withSuffix(name, ids));
  // A name that was given up stands for an unused id, so a new device of that name inherits nothing.
  for (const { device } of ranked) if (!ids.has(device)) pair(withSuffix(device, names), device);
  // An id whose own name was taken belongs to a deleted device, or to one that was added during a split.
  for (const { name } of ranked) if (!names.has(name)) pair(name, withSuffix(name, ids));
  // The texts with a suffix have only one partner so far. Closing each chain into a cycle gives them the other.
  for (const first of [...names.keys()].filter((id) => !ids.has(id))) {
    let last = first;
    while (names.has(last)) last = names.get(last) as string;
    pair(last, first);
  }
  return { idOf: (name) => ids.get(name) ?? name, nameOf: (id) => names.get(id) ?? id };
}

/** Such as `lamp-3f9a1`. Devices are stored under these ids, so the function must never change. */
function withSuffix(name: string, taken: ReadonlyMap<string, unknown>): string {
  const start = name.slice(0, MAX_NAME_LENGTH - SUFFIX_LENGTH - 1);
  for (let attempt = 0; ; attempt++) {
    const text = `${start}-${hash("sha256", `${name}/${attempt}`).slice(0, SUFFIX_LENGTH)}`;
    if (!taken.has(text)) return text;
  }
}
