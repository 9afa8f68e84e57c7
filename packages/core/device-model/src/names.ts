// A device keeps its first name as its id. Nodes, rules, views, roles and history know it only by that id, which their fields
// still call `name`. The API translates between ids and the names that users have given since.
import type { Actor, DeviceInfo } from "./device.ts";

/** The two functions are inverses. They take any text, whether or not such a device exists. */
export interface DeviceNames {
  idOf(this: void, name: string): string;
  nameOf(this: void, id: string): string;
  /** False in a mesh that has never renamed a device, where each name is its own id. */
  hasAny(this: void): boolean;
  /** Calls back after a rename. The result unsubscribes. */
  observe(this: void, listener: () => void): () => void;
}

export const ORIGINAL_NAMES: DeviceNames = {
  idOf: (name) => name,
  nameOf: (id) => id,
  hasAny: () => false,
  observe: () => () => {},
};

/** What to call a device in a sentence, a command or a link. */
export function nameOf({ name, renamedTo = name }: Pick<DeviceInfo, "name" | "renamedTo">): string {
  return renamedTo;
}

/** Likewise for a cause of a change. Of those, only a thermostat can have been renamed. */
export function actorName(
  { isThermostat, name }: Actor,
  names: Pick<DeviceNames, "nameOf"> = ORIGINAL_NAMES,
): string | undefined {
  return isThermostat === true && name !== undefined ? names.nameOf(name) : name;
}
