import { hasSeveralAuthors } from "../content/draft.ts";

/** Deletes the first struct of client 0, which never writes. So every receiver finds a gap. */
const UPDATE_WITH_GAP = Uint8Array.of(0, 1, 0, 1, 0, 1);

/**
 * The parts of a broadcast, of which the update is the last. Releases up to 0.3.0 read only the first part, and would refuse the
 * client ids of hot keys there. A gap makes them fetch the update instead.
 */
export function broadcastParts(update: Uint8Array): Uint8Array[] {
  return hasSeveralAuthors(update) ? [UPDATE_WITH_GAP, update] : [update];
}
