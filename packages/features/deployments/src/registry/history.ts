// Pure rules for the histories of deployments.
import type { Deletion, Revision, StoredDeployment } from "./revisions.ts";

/** The mesh document holds 8 MiB for all features, so histories are short. */
const MAX_REVISIONS = 5;
/** A cluster that is offline for more deletions than these misses the oldest. */
const MAX_DELETIONS = 500;

type Entry = Revision | Deletion;

/**
 * Groups verified entries into deployments, ordered by name.
 *
 * @param known the previous result. Its latest entries count even if their records are gone, so removing a record takes
 *   nothing back. A deployment that has not changed is returned as the same object
 */
export function assembleDeployments(
  entries: readonly Entry[],
  known: ReadonlyMap<string, StoredDeployment>,
): Map<string, StoredDeployment> {
  const latestKnown = [...known.values()].flatMap(({ deletion, revisions }) => [
    ...(deletion ? [deletion] : []),
    ...revisions.slice(-1),
  ]);
  const groups = Map.groupBy([...entries, ...latestKnown], ({ name }) => name);
  const deployments = new Map<string, StoredDeployment>();
  for (const name of [...groups.keys()].toSorted()) {
    const deployment = assemble(name, groups.get(name) ?? []);
    const before = known.get(name);
    deployments.set(name, before !== undefined && isSame(before, deployment) ? before : deployment);
  }
  return deployments;
}

function assemble(name: string, entries: readonly Entry[]): StoredDeployment {
  const ordered = entries
    .toSorted((a, b) => a.number - b.number || Number(a.id > b.id) - Number(a.id < b.id))
    .filter((entry, index, all) => entry.number !== all[index + 1]?.number);
  const deletion = ordered.findLast((entry) => entry.kind === "deletion");
  const revisions = ordered
    .filter((entry) => entry.kind === "revision")
    .filter(({ number }) => number > (deletion?.number ?? 0));
  return { name, revisions, deletion };
}

function isSame(a: StoredDeployment, b: StoredDeployment): boolean {
  const ids = ({ deletion, revisions }: StoredDeployment): string =>
    [deletion, ...revisions].map((entry) => entry?.id).join();
  return ids(a) === ids(b);
}

/** @returns 0 for a name that has never been used */
export function latestNumber(deployment: StoredDeployment | undefined): number {
  return (deployment?.revisions.at(-1) ?? deployment?.deletion)?.number ?? 0;
}

/**
 * The revisions that stay when one more is added.
 *
 * @param inUse the numbers of those that a cluster still runs
 */
export function revisionsToKeep(revisions: readonly Revision[], inUse: readonly number[]): Revision[] {
  const recent = revisions.slice(1 - MAX_REVISIONS);
  return revisions.filter((revision) => recent.includes(revision) || inUse.includes(revision.number));
}

export function obsoleteDeletions(deletions: readonly Deletion[]): Deletion[] {
  return deletions.toSorted((a, b) => b.createdAtMs - a.createdAtMs).slice(MAX_DELETIONS);
}
