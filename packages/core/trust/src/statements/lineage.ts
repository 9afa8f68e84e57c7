// Tells concurrent edits of a record from consecutive ones, without clocks. Users, roles and resources share it.
import { type Random, randomInteger } from "@pi-controller/runtime";
import * as z from "zod";

const editShape = { writer: z.string().max(16), version: z.int() };

/** The edits that the author of a record had seen. */
export const lineageSchema = z.object({
  /** Random, for one run of the peer that made the edit. */
  writer: editShape.writer,
  /** A version vector: the last version of each recent writer that the edit builds on, and of the earlier writers of each node. */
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

/** A lineage names this many writers, and as many nodes: about 1 kB for each. */
const MAX_WRITERS = 32;
/** Separates a writer's node from its run. */
const NODE_END = ".";
const NODE_CHARACTERS = 5;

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
  const { floor, seen } = lineage;
  return edit.version <= Math.max(floor, seen[edit.writer] ?? 0, seen[nodeOf(edit.writer)] ?? 0);
}

/**
 * The lineage of an edit that replaces these records. Of earlier writers it keeps one version for each node, or their edits could
 * be replayed as concurrent ones. That hides no conflict, since a node is on only one side of a split.
 *
 * @param open the concurrent edits that stay conflicts
 */
export function nextLineage(
  replaced: readonly Versioned[],
  { version, writer }: Edit,
  open: readonly Versioned[] = [],
): Lineage {
  const all = highestFirst([
    ...replaced.flatMap(({ lineage }) => Object.entries(lineage?.seen ?? {})),
    [writer, version],
  ]);
  const writers = all.filter(([each]) => !each.endsWith(NODE_END)).slice(0, MAX_WRITERS);
  const earlier = all
    .filter((entry) => !writers.includes(entry))
    .map(([each, last]): Seen => {
      const lost = open.map(editOf).filter((edit) => nodeOf(edit.writer) === nodeOf(each));
      return [nodeOf(each), Math.min(last, ...lost.map((edit) => edit.version - 1))];
    });
  const nodes = highestFirst(earlier.filter(([node]) => node !== "")).slice(0, MAX_WRITERS);
  const floor = Math.max(
    0,
    ...replaced.map((each) => each.lineage?.floor ?? each.version),
    ...earlier.flatMap(([node, last]) => (node === "" ? last : [])),
  );
  return { writer, seen: Object.fromEntries([...writers, ...nodes]), floor };
}

/** Creates the id of this run, which no other run has. @param node without it, the floor covers the run's edits once it is forgotten */
export function newWriter(random: Random, node?: string): string {
  const run = randomInteger(random, 2 ** 48).toString(36);
  return node === undefined ? run : `${node.slice(-NODE_CHARACTERS)}${NODE_END}${run}`;
}

/** The start of a writer, which stands for all earlier writers of its node. Empty if it names no node. */
function nodeOf(writer: string): string {
  return writer.slice(0, writer.lastIndexOf(NODE_END) + 1);
}

type Seen = readonly [writer: string, version: number];

/** Keeps the highest version of each writer. */
function highestFirst(entries: readonly Seen[]): Seen[] {
  return [...new Map(entries.toSorted(([, one], [, other]) => one - other))].sort(
    ([, one], [, other]) => other - one,
  );
}

/** For the lineages of records that are not resources. Their writers name no node, so they have no entries for nodes. */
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
