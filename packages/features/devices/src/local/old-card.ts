// Finds the differences between an old card and a newer copy of its document.
import { isDeepStrictEqual } from "node:util";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { MAX_DEVICES_PER_NODE } from "../contract/index.ts";
import {
  type DeviceRecord,
  devicesCollection,
  type StoredProtection,
  withoutProtection,
} from "../records.ts";
import { withoutLabels } from "./edit.ts";

export function devicesIn(copy: NewerCopy | undefined): readonly DeviceRecord[] {
  return copy?.all(devicesCollection).map(withoutProtection) ?? [];
}

/** By device name. */
export function protectionsIn(copy: NewerCopy | undefined): Map<string, StoredProtection | undefined> {
  return new Map(copy?.all(devicesCollection).map(({ name, protection }) => [name, protection]));
}

/** Whether a device is still as the card had it at the start, while the newer copy lacks it or has other settings. */
export function isOutdated(
  record: DeviceRecord,
  card: readonly DeviceRecord[],
  newer: readonly DeviceRecord[],
): boolean {
  const isSame = (other: DeviceRecord) =>
    other.name === record.name && isDeepStrictEqual(withoutLabels(other), withoutLabels(record));
  const isFromCard = card.some((each) => each.id === record.id && isSame(each));
  return isFromCard && !newer.some((each) => each.isMissing !== true && isSame(each));
}

/** The devices that only the newer copy has. @param isTaken whether the card or another node has a device of that name */
export function missingDevices(
  newer: readonly DeviceRecord[],
  isTaken: (name: string) => boolean,
): readonly DeviceRecord[] {
  const byName = new Map(newer.map((record) => [record.name, record]));
  return [...byName.values()]
    .filter(({ definedByRule, name }) => definedByRule === undefined && !isTaken(name))
    .slice(0, MAX_DEVICES_PER_NODE)
    .map((record) => ({ ...record, isMissing: true }));
}
