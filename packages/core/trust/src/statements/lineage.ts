// Tells concurrent edits of a record from consecutive ones, without clocks. Users, roles and resources share it.
import { type Random, randomInteger } from "@pi-controller/runtime";
import * as z from "zod";

const editShape = { writer: z.string().max(16), version: z.int() };

/** The edits that the author of a record had seen. */
export const lineageSchema = z.object({
  /** Random, for one run of the peer that made the edit. */
  writer: editShape.writer,
  /** A version vector: the last version of each writer that the edit builds on. */
  seen: z.record(editShape.writer, z.int()),
  /** Edits with this version or a lower one count as replaced, not as concurrent. */
  floor: z.int(),
});
export type Lineage = z.infer<typeof lineageSchema>;

const partEditSchema = z.object({
  ...editShape,
  value: z.looseObject({}).exactOptional(),
  /** See `PartEdit.grants`. */
  grants: z.array(z.tuple([z.string(), z.string()])).exactOptional(),
});

/** See "Concurrent edits" in the README. */
export const statementLineageSchema = lineageSchema.extend({
  /** For a user or role, the last edit of each part. Concurrent edits are all listed, each with its fields as `value`. */
  parts: z.record(z.string(), z.array(partEditSchema).min(1)).optional(),
  /** For a user, the highest version of a second factor that the resets of their password have seen, or 0. */
  resetFactor: z.int().optional(),
});
export type StatementLineage = z.infer<typeof statementLineageSchema>;

/** About 1 kB. The edits of earlier writers are covered by the floor. */
const MAX_WRITERS = 32;

/** Identifies one edit among those of its record. The writer is empty if it has no lineage. */
export interface Edit {
  readonly writer: string;
  readonly version: number;
}

interface Versioned {
  readonly version: number;
  readonly lineage?: Lineage | undefined;
}

export function editOf({ lineage, version }: Versioned): Edit {
  return { writer: lineage?.writer ?? "", version };
}

/** Whether a record is that edit or builds on it. Without a lineage that is unknown, and assumed of all lower versions. */
export function hasSeen({ lineage, version }: Versioned, edit: Edit): boolean {
  if (edit.version >= version) return edit.version === version && edit.writer === (lineage?.writer ?? "");
  if (lineage === undefined) return true;
  return edit.version <= Math.max(lineage.floor, lineage.seen[edit.writer] ?? 0);
}

/** The lineage of an edit that replaces these records. */
export function nextLineage(replaced: readonly Versioned[], { version, writer }: Edit): Lineage {
  const seen = new Map<string, number>();
  for (const [each, last] of replaced.flatMap(({ lineage }) => Object.entries(lineage?.seen ?? {})))
    seen.set(each, Math.max(last, seen.get(each) ?? 0));
  const latest = [...seen.set(writer, version)].sort(([, one], [, other]) => other - one);
  // A forgotten writer raises the floor, or its old edits could be replayed as concurrent ones.
  const floors = replaced.map((each) => each.lineage?.floor ?? each.version);
  const floor = Math.max(latest[MAX_WRITERS]?.[1] ?? 0, ...floors);
  return { writer, seen: Object.fromEntries(latest.slice(0, MAX_WRITERS)), floor };
}

/** Creates the id of this run, which no other run has. */
export function newWriter(random: Random): string {
  return randomInteger(random, 2 ** 48).toString(36);
}

export function isBounded({ seen }: Lineage): boolean {
  return Object.keys(seen).length <= MAX_WRITERS;
}

/** For a lineage that no signature covers. The next edit inherits it, so it must not claim anything beyond its own version. */
export function plausibleLineage({ lineage, version }: Versioned): Lineage | undefined {
  if (lineage?.seen[lineage.writer] !== version) return undefined;
  return [lineage.floor, ...Object.values(lineage.seen)].every((each) => each <= version)
    ? lineage
    : undefined;
}
