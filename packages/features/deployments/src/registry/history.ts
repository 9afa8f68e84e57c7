// Pure rules for the histories of deployments.
import type { Deletion, Revision, StoredDeployment } from "./revisions.ts";

/** The mesh document holds 8 MiB for all features, so histories are short. */
export const MAX_REVISIONS = 5;

export type Entry = Revision | Deletion;

/** @param entries oldest first @param lost the entries that a concurrent change has overruled */
export function deploymentOf(
  name: string,
  entries: readonly Entry[],
  lost: readonly Entry[] = [],
): StoredDeployment {
  const deletion = entries.findLast((entry) => entry.kind === "deletion");
  const revisions = entries
    .filter((entry) => entry.kind === "revision")
    .filter(({ number }) => number > (deletion?.number ?? 0));
  // Nothing is lost if both sides deleted the deployment, or if a review has signed the same entry twice.
  const overruled = lost.filter(
    ({ id, kind }) =>
      (kind === "revision" || revisions.length > 0) && entries.every((each) => each.id !== id),
  );
  return { name, revisions, deletion, overruled };
}

/** @returns 0 for a name that has never been used */
export function latestNumber(deployment: StoredDeployment | undefined): number {
  return (deployment?.revisions.at(-1) ?? deployment?.deletion)?.number ?? 0;
}

/**
 * The earlier entries that the record of a new revision names. A cluster that was away needs them to roll back, or to carry out a deletion.
 *
 * @param needed the numbers of its fallback, and of the revisions that a cluster still runs
 */
export function earlierEntries(
  { deletion, revisions }: Pick<StoredDeployment, "deletion" | "revisions">,
  needed: readonly (number | undefined)[],
): Entry[] {
  const recent = revisions.slice(1 - MAX_REVISIONS);
  const kept = revisions.filter((revision) => recent.includes(revision) || needed.includes(revision.number));
  return deletion === undefined ? kept : [deletion, ...kept];
}

/** The clusters in which any of the plans has a unit. */
export function clustersOf(...plans: readonly (Revision["plan"] | undefined)[]): string[] {
  return [...new Set(plans.flatMap((plan) => plan?.units ?? []).map(({ cluster }) => cluster))];
}
