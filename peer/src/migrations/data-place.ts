import { existsSync } from "node:fs";
import { join } from "node:path";

/**
 * Picks the directory that has this node's data. One setting pointed to a different directory in release 0.1.0, and
 * a node that started from an empty one after an upgrade would lose its membership.
 *
 * @param place the directory that the setting means now
 * @param before the directory that it meant then
 */
export function placeOfData(place: string, before: string): string {
  const isThere = (directory: string) => existsSync(join(directory, "identity.key"));
  return !isThere(place) && isThere(before) ? before : place;
}
