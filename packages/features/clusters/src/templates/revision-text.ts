// A revision as `Secrets` keeps it. Unlike `packing.ts`, every peer loads this.
import type { PackedRevision } from "../records.ts";

/** The secret whose digest identifies the revision. */
export function textOf({ packed, salt }: PackedRevision): string {
  return JSON.stringify([salt, packed]);
}

/** @param text one that a verified record names */
export function revisionIn(text: string): PackedRevision {
  const [salt, packed] = JSON.parse(text) as [string, string];
  return { salt, packed };
}
