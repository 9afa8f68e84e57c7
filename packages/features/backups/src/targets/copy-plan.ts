// Decides which files to copy to a target and which to delete from it. Pure functions.
import type { StoredFile } from "@pi-controller/files";
import { retainedBackups, ulidTimeMs } from "@pi-controller/runtime";
import type { ListedCluster } from "../clusters/cluster-directory.ts";
import { ADMINS } from "../contract/admin-sealing.ts";
import type { Listed } from "../directory.ts";
import { MAX_CLUSTER_COPIES, MAX_COPIES, type TargetRecord } from "../records.ts";

/** The backups that targets should hold. */
export interface CopiedBackups {
  readonly backups: readonly Listed[];
  readonly clusters: readonly ListedCluster[];
  /** The retention rule also runs over the copies themselves, so that an incomplete list, as after a revocation, deletes none. */
  readonly keep: number;
  /** Whether a user has deleted the backup. */
  readonly isDeleted: (id: string) => boolean;
}

/** One file on a target: a backup of the mesh, or the data of a cluster that was saved with it. */
export interface Copy {
  readonly id: string;
  /** The id of the mesh's backup. */
  readonly backup: string;
  readonly cluster?: string;
}

export interface WantedCopy extends Copy {
  readonly file: StoredFile;
}

/** Copies in the form in which a target's record stores them. */
type StoredCopies = Pick<TargetRecord, "copies" | "clusterCopies">;

export function clusterFileNameOf({
  backup,
  cluster,
}: {
  readonly backup: string;
  readonly cluster: string;
}): string {
  return `pi-controller-${backup}-${cluster}.age`;
}

export function nameOf({ backup, cluster }: Copy): string {
  return cluster === undefined ? `pi-controller-${backup}.age` : clusterFileNameOf({ backup, cluster });
}

export function fromStored({ clusterCopies, copies }: StoredCopies): Copy[] {
  return [...copies.map((id) => ({ id, backup: id })), ...clusterCopies];
}

/** Keeps the last ones if the record has no room for all. */
export function toStored(all: readonly Copy[]): Required<StoredCopies> {
  const copies = all.filter(({ cluster }) => cluster === undefined).map(({ id }) => id);
  const clusterCopies = all.flatMap(({ backup, cluster, id }) =>
    cluster === undefined ? [] : [{ id, backup, cluster }],
  );
  return { copies: copies.slice(-MAX_COPIES), clusterCopies: clusterCopies.slice(-MAX_CLUSTER_COPIES) };
}

/** What a server may get. Whoever reads a backup that a password opens can guess that password offline. */
export function forServer(wanted: CopiedBackups): CopiedBackups {
  return {
    ...wanted,
    backups: wanted.backups.filter(({ recipient }) => recipient !== ADMINS),
    clusters: wanted.clusters.filter(({ recipient }) => recipient !== ADMINS),
  };
}

/** Every file that a target should hold. The mesh's backups come first, as they are small and matter most. */
export function wantedCopies({ backups, clusters }: CopiedBackups): WantedCopy[] {
  const all: WantedCopy[] = [
    ...backups.map(({ bytes, id, sha256 }) => ({ id, backup: id, file: { bytes, sha256 } })),
    ...clusters.flatMap(({ backup, cluster, file, id, trial }) =>
      // An uploaded file has no `backup`, and already exists outside the mesh.
      file === null || backup === null || trial.state !== "passed" ? [] : [{ id, backup, cluster, file }],
    ),
  ];
  // During a partition, two servers may each save a cluster with the same backup. Only one fits under that name.
  return [...new Map(all.map((copy) => [nameOf(copy), copy])).values()];
}

export function missingCopies(present: readonly Copy[], wanted: CopiedBackups): WantedCopy[] {
  return without(wantedCopies(wanted), present);
}

/** The copies to delete: those of deleted backups, and old ones beyond the number to keep. */
export function obsoleteCopies(
  present: readonly Copy[],
  { backups, clusters, isDeleted, keep }: CopiedBackups,
): Copy[] {
  const held = toStored(present).copies;
  const kept = backups.map(({ id }) => id);
  // Ids sort by time.
  const newestFirst = [...new Set([...held, ...kept])].toSorted().toReversed();
  const retained = retainedBackups(newestFirst, { keep, madeAtMs: ulidTimeMs });
  return present.filter(({ backup, id }) => {
    if (isDeleted(id) || isDeleted(backup)) return true;
    if (clusters.some((each) => each.id === id)) return false;
    return !held.includes(backup) || (!retained.includes(backup) && !kept.includes(backup));
  });
}

export function without<T extends Copy>(copies: readonly T[], others: readonly Copy[]): T[] {
  const ids = new Set(others.map(({ id }) => id));
  return copies.filter(({ id }) => !ids.has(id));
}
