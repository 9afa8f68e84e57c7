// Tells concurrent edits of a record from consecutive ones, without clocks. See RESOURCES.md.
import { type Random, randomInteger } from "@pi-controller/runtime";
import * as z from "zod";

/** About 800 bytes. A node that has missed the edits of more runs than this lists its copy as lost. */
const MAX_WRITERS = 32;

const writerSchema = z.string().max(16);

const lineageSchema = z.object({
  /** The run of a peer that made the edit. */
  writer: writerSchema,
  /** A version vector: the last version of each writer that the edit builds on. */
  seen: z.record(writerSchema, z.int()).refine((seen) => Object.keys(seen).length <= MAX_WRITERS),
  /** The version of its last ancestor without a lineage. Versions up to this one count as seen. */
  floor: z.int(),
});
export type Lineage = z.infer<typeof lineageSchema>;

/** Spread it into a record's schema. A malformed lineage must not hide the record. */
export const lineageField = { lineage: lineageSchema.optional().catch(undefined) };

export interface Edit {
  readonly version: number;
  readonly lineage?: Lineage | undefined;
}

/** Creates the id of this run, which no other run has. */
export function newWriter(random: Random): string {
  return randomInteger(random, 2 ** 48).toString(36);
}

/** @param replaced the edit that the writer has now, if any */
export function nextLineage(replaced: Edit | undefined, writer: string, version: number): Lineage {
  const before = replaced && lineageOf(replaced);
  const latest = Object.entries({ ...before?.seen, [writer]: version })
    .sort(([, one], [, other]) => other - one)
    .slice(0, MAX_WRITERS);
  return { writer, seen: Object.fromEntries(latest), floor: before?.floor ?? replaced?.version ?? 0 };
}

/** Whether `edit` builds on `other`. If either has no lineage, that is unknown, and assumed. */
export function hasSeen(edit: Edit, other: Edit): boolean {
  const lineage = lineageOf(edit);
  const writer = lineageOf(other)?.writer;
  if (lineage === undefined || writer === undefined) return true;
  return other.version <= Math.max(lineage.floor, lineage.seen[writer] ?? 0);
}

/** Ignores a lineage that cannot belong to this version. Later edits would inherit a forged one. */
function lineageOf({ lineage, version }: Edit): Lineage | undefined {
  if (lineage?.seen[lineage.writer] !== version) return undefined;
  return Math.max(lineage.floor, ...Object.values(lineage.seen)) <= version ? lineage : undefined;
}
