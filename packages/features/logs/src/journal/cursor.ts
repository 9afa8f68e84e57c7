// A cursor is journald's own without the field names. That fits in a URL, and in the 128 characters of a feed's cursor.
import { MeshError } from "@pi-controller/schema";

/** Sequence id, sequence number, boot id, monotonic time, real time, hash. */
const FIELDS = ["s", "i", "b", "m", "t", "x"];
const CURSOR = /^[\da-f]{32}\.[\da-f]{1,16}\.[\da-f]{32}(\.[\da-f]{1,16}){3}$/;

export function isCursor(text: string): boolean {
  return CURSOR.test(text);
}

export function fromJournaldCursor(cursor: string): string {
  return cursor.slice(2).replace(/;.=/g, ".");
}

/** @throws MeshError INVALID_ARGUMENT */
export function toJournaldCursor(cursor: string): string {
  if (!isCursor(cursor)) throw new MeshError("INVALID_ARGUMENT", "Invalid journal cursor");
  const values = cursor.split(".");
  return FIELDS.map((field, index) => `${field}=${values[index] ?? ""}`).join(";");
}

/** journald numbers its records consecutively, but starts over if the journal does not survive a reboot. */
export function sequenceNumberOf(cursor: string): number {
  return Number.parseInt(cursor.split(".", 2)[1] ?? "", 16);
}
