// Decides whether a write fits. Only records count, not the log, so a deletion frees its room at once on every node.
import { MeshError } from "@pi-controller/schema";
import type { Write } from "./draft.ts";
import { MAX_DOCUMENT_BYTES } from "./limits.ts";
import { bytesOfRecord, type SharedDocument } from "./shared-document.ts";

/** A signed deletion or pause can be this much larger than the record that it replaces. */
const SMALL_GROWTH_BYTES = 2 * 1024;
/** The limit for such writes. It leaves room in a response for essential records and tombstones. */
const RESERVE_BYTES = 1.25 * MAX_DOCUMENT_BYTES;

/** @throws MeshError RESOURCE_EXHAUSTED */
export function requireRoom(document: SharedDocument, writes: readonly Write[]): void {
  let [freed, added] = [0, 0];
  for (const { collection, id, record } of writes) {
    freed += bytesOfRecord(collection, id, document.record(collection, id));
    added += bytesOfRecord(collection, id, record);
  }
  if (added <= freed) return;
  const isReplacement = freed > 0 && added - freed <= SMALL_GROWTH_BYTES;
  if (document.contentBytes() <= (isReplacement ? RESERVE_BYTES : MAX_DOCUMENT_BYTES)) return;
  throw new MeshError(
    "RESOURCE_EXHAUSTED",
    `The document is full: its limit is ${MAX_DOCUMENT_BYTES / 1024 ** 2} MiB. Delete what you no longer need`,
    { manual: "guides/disks#a-full-mesh-document" },
  );
}
