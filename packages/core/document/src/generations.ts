import * as z from "zod";
import { type AnnouncedDocument, generationOf, guidSchema } from "./names.ts";

/**
 * Generations from this number on count only if they are announced. No node gets there by itself, but a hostile member
 * could otherwise forge the highest possible generation, which the owner could never replace.
 */
const MAX_FOLLOWED = 1e14;

/** The version of a copy of a node's document. */
export const versionSchema = z.object({
  guid: guidSchema,
  clock: z.int().nonnegative(),
  /** The number of records, because deletions advance no clock. */
  records: z.int().nonnegative().default(0),
});
export type Version = z.infer<typeof versionSchema>;

/** Whether peers switch to this generation because of its number, without an announcement. */
export function isFollowable(guid: string): boolean {
  return generationOf(guid) < MAX_FOLLOWED;
}

/** Whether `version` has writes that `other`, of the same generation, lacks. */
export function isAhead(version: Version, other: Version): boolean {
  if (version.clock !== other.clock) return version.clock > other.clock;
  return version.records < other.records;
}

/**
 * Whether a peer should replace its copy of another node's document with generation `guid`. Of two generations with the
 * same number it keeps the one that it has: the owner has lost one of them, and must get the chance to see it.
 *
 * @param entry the owner's entry in the mesh document
 * @param held the generation that the peer has, if any
 */
export function supersedes(guid: string, held: string | undefined, entry: AnnouncedDocument): boolean {
  if (guid === held) return false;
  if (!isFollowable(guid) || (held !== undefined && !isFollowable(held))) {
    return guid === entry.guid;
  }
  return held === undefined || generationOf(guid) > generationOf(held);
}

/**
 * Whether a node has to rewrite its entry in the mesh document. It avoids that where it can, because each run that writes
 * there adds a client id for good.
 *
 * @param guid the node's current generation
 */
export function needsAnnouncement(guid: string, entry: AnnouncedDocument | undefined): boolean {
  if (entry === undefined) return true;
  if (entry.guid === guid) return false;
  return generationOf(entry.guid) >= generationOf(guid) || !isFollowable(guid);
}
