// Where release 0.1.0 kept its data.
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { StateFile } from "@pi-controller/schema";

/** The predecessors of `accepted-signatures`, which are only read. */
export const OLD_DIGEST_FILES: readonly StateFile[] = [
  { name: "accepted-flag-signatures", backup: { omitted: "derived" }, kind: "journal" },
  { name: "accepted-deployment-signatures", backup: { omitted: "derived" }, kind: "journal" },
];

/** Nothing writes these any more, but they are wiped with the others. */
export const FIRST_RELEASE_FILES: readonly StateFile[] = [
  ...OLD_DIGEST_FILES,
  {
    name: "document-clocks",
    backup: { omitted: "derived" },
    kind: "page",
    ifLost: "nothing changes, because only release 0.1.0 used it",
  },
];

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
