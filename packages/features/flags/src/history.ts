// Pure rules about revisions: which one is current, which were overruled, and which are dropped.
import { MeshError } from "@pi-controller/schema";
import { HISTORY_LENGTH, type Revision } from "./revision.ts";

/** The revisions of one flag, with the current one first. */
export type History = readonly [Revision, ...Revision[]];

/** Across all flags: revisions that are not current, and deleted flags that can be restored. */
export const MAX_EARLIER_REVISIONS = 300;
export const MAX_DELETED_FLAGS = 100;

/** Groups revisions by flag, in order of name. Peers that hold the same revisions get the same result. */
export function historiesOf(revisions: readonly Revision[]): ReadonlyMap<string, History> {
  const unique = new Map(revisions.map((revision) => [revision.digest, revision]));
  const sorted = [...unique.values()].toSorted(
    (one, other) => compare(one.name, other.name) || winnerFirst(one, other),
  );
  return Map.groupBy(sorted, ({ name }) => name) as Map<string, [Revision, ...Revision[]]>;
}

/** The revisions that lost to a concurrent change. Those older than the known ancestors cannot be judged, and are left out. */
export function overruledIn(history: History): readonly Revision[] {
  let [oldest] = history;
  const ancestors = new Set([oldest]);
  for (const revision of history) {
    if (revision.id !== oldest.parent) continue;
    ancestors.add(revision);
    oldest = revision;
  }
  return history.filter((revision) => revision.number >= oldest.number && !ancestors.has(revision));
}

/**
 * Finds the state that an undo restores.
 *
 * @param to a revision's id or number; without it, the state before the last change
 * @throws MeshError NOT_FOUND if that revision is not in the history
 */
export function undoTarget(history: History, to: string | undefined): Revision["definition"] {
  const [{ name, parent }] = history;
  const wanted = to ?? parent;
  if (wanted === null) return null;
  const overruled = overruledIn(history);
  const matches = history.filter(({ id, number }) => id === wanted || String(number) === wanted);
  const target = matches.find((revision) => !overruled.includes(revision)) ?? matches[0];
  if (target !== undefined) return target.definition;
  const which = to === undefined ? "The previous revision" : `Revision ${to}`;
  throw new MeshError("NOT_FOUND", `${which} is not in the history of the flag ${name}`);
}

/** The revisions that exceed the limits on history. The current revision of an existing flag is never among them. */
export function expiredIn(histories: ReadonlyMap<string, History>): readonly Revision[] {
  const all = [...histories.values()];
  const forgotten = all
    .filter(([current]) => current.definition === null)
    .toSorted(([one], [other]) => latestFirst(one, other))
    .slice(MAX_DELETED_FLAGS);
  const kept = all.filter((history) => !forgotten.includes(history));
  // Every flag keeps its previous revision before any keeps an older one, so a busy flag cannot take the others' undo.
  const earlier = kept
    .flatMap((history) =>
      history.slice(1, HISTORY_LENGTH).map((revision, age) => ({ revision, age, history })),
    )
    .toSorted((one, other) => one.age - other.age || latestFirst(one.history[0], other.history[0]));
  return [
    ...forgotten.flat(),
    ...kept.flatMap((history) => history.slice(HISTORY_LENGTH)),
    ...earlier.slice(MAX_EARLIER_REVISIONS).map(({ revision }) => revision),
  ];
}

/**
 * The rejected revisions that are dropped when `added` is stored. Other nodes may have accepted them, so those that fit into its
 * history stay. A higher number than its own can only be forged.
 */
export function displacedBy(added: Revision, rejected: readonly Revision[]): readonly Revision[] {
  return rejected.filter(
    ({ name, number }) =>
      name === added.name && (number > added.number || number <= added.number - HISTORY_LENGTH),
  );
}

/** The number comes before the time, so that a change always wins over those that its author saw, whatever the clocks say. */
export function winnerFirst(one: Revision, other: Revision): number {
  return other.number - one.number || latestFirst(one, other);
}

function latestFirst(one: Revision, other: Revision): number {
  return compare(other.changedAt, one.changedAt) || compare(other.digest, one.digest);
}

function compare(one: string, other: string): number {
  return Number(one > other) - Number(one < other);
}
