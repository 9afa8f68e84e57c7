// A deployment's history as users sign it: numbered revisions, and deletions in the same sequence.
import type { Unsubscribe } from "@pi-controller/runtime";
import type { Plan } from "../contract/plan.ts";
import type { DeploymentRequest } from "./model.ts";

interface Entry {
  /** The deployment's name. */
  readonly name: string;
  /** Counts from 1, and continues after a deletion. */
  readonly number: number;
  /** A ULID. The two sides of a partition can both use a number. */
  readonly id: string;
  /** That of its edit in the resource store, which decides between concurrent entries. */
  readonly version: number;
  readonly createdBy: string;
  /** Unix time in ms. Later than the previous entry's, even if the signers' clocks differ. */
  readonly createdAtMs: number;
}

export interface Revision extends Entry {
  readonly kind: "revision";
  readonly request: DeploymentRequest;
  readonly plan: Plan;
  /** The number of the earlier revision that an undo brought back. */
  readonly restores?: number | undefined;
  /** The number of the revision that every cluster rolls back to if this one fails. Undefined if none has worked yet. */
  readonly fallback?: number | undefined;
  /** Set if the previous revision had failed, which clusters report only until they move on. */
  readonly followsFailure?: true | undefined;
  /** Identifies the file that it was applied from. See `stale-files.ts`. */
  readonly origin?: string | undefined;
  /** The revision that this file was exported from. */
  readonly base?: number | undefined;
}

export interface Deletion extends Entry {
  readonly kind: "deletion";
  /** Whether the user also asked to delete the stored objects. */
  readonly deletesObjects: boolean;
  /** The same for the functions' volumes. */
  readonly deletesVolumes?: true | undefined;
}

export interface StoredDeployment {
  readonly name: string;
  /** The revisions since the latest deletion, oldest first. Empty if the deployment is deleted. Old ones are dropped. */
  readonly revisions: readonly Revision[];
  /** The latest deletion. It stays after the name is used again, for clusters that were offline in between. */
  readonly deletion: Deletion | undefined;
  /** The entries that have lost to a concurrent change, newest first, until their conflicts are resolved. */
  readonly overruled: readonly (Deletion | Revision)[];
}

/**
 * The deployments whose signatures this node has verified. An object stays the same (`===`) until its deployment changes.
 *
 * Any member can remove a record, so a deployment that is missing here must not be deleted in a cluster, and a cluster must
 * not go back to an older revision because a newer one is missing.
 */
export interface Deployments {
  /** Ordered by name. Includes deleted ones. */
  all(): readonly StoredDeployment[];
  get(name: string): StoredDeployment | undefined;
  /** Calls back with the names of the deployments that changed. */
  observe(listener: (names: readonly string[]) => void): Unsubscribe;
}
