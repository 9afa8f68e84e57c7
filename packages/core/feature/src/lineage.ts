// Tells concurrent edits of a record from consecutive ones, without clocks. See RESOURCES.md.
import * as z from "zod";

/** About 800 bytes. A node that has missed the edits of more runs than this lists its copy as lost. */
const MAX_WRITERS = 32;

const writerSchema = z.string().max(16);

const lineageSchema = z.object({
  /** The run of a peer that made the edit. */
  writer: writerSchema,
  /** A version vector: the last version of each writer that the edit builds on. */
  seen: z.record(writerSchema, z.int()),
  /** The version of its last ancestor without a lineage. Versions up to this one count as seen. */
  floor: z.int(),
});
export type Lineage = z.infer<typeof lineageSchema>;

/** Spread it into a record's schema. A malformed lineage must not hide the record. */
export const lineageField = { lineage: lineageSchema.optional().catch(undefined) };

export interface Edit {
  readonly version: number;
  /** Releases up to 0.3.0 neither write nor keep it. */
  readonly lineage?: Lineage | undefined;
}

/** @param replaced the edit that the writer has now, if any */
export function nextLineage(replaced: Edit | undefined, writer: string, version: number): Lineage {
  const latest = Object.entries({ ...replaced?.lineage?.seen, [writer]: version })
    .sort(([, one], [, other]) => other - one)
    .slice(0, MAX_WRITERS);
  const floor = replaced?.lineage?.floor ?? replaced?.version ?? 0;
  return { writer, seen: Object.fromEntries(latest), floor };
}

/** Whether `edit` builds on `other`. Without a lineage that is unknown, and assumed. */
export function hasSeen({ lineage }: Edit, other: Edit): boolean {
  if (lineage === undefined || other.version <= lineage.floor) return true;
  return other.lineage !== undefined && other.version <= (lineage.seen[other.lineage.writer] ?? 0);
}
