import type { ListedDevice } from "./live/device-store.ts";

/** A node's interlocks by name, each with its outputs. */
export function interlocksOf(
  devices: readonly ListedDevice[],
  node: string,
): ReadonlyMap<string, readonly ListedDevice[]> {
  const groups = new Map<string, readonly ListedDevice[]>();
  for (const device of devices) {
    const { interlock } = device.settings;
    if (device.node === node && interlock !== undefined)
      groups.set(interlock, [...(groups.get(interlock) ?? []), device]);
  }
  return groups;
}
