import { MeshError } from "@pi-controller/schema";
import type { ClusterJob } from "./cluster-job.ts";

/** What the mesh and the clusters that have answered know about a name. */
export interface NameSearch {
  /** Whether a schedule or service on the mesh's nodes has it. */
  readonly isInMesh: boolean;
  readonly inClusters: readonly ClusterJob[];
}

/**
 * A schedule or service replaces the one of the same name, which is impossible if that is stored elsewhere. A cluster that does
 * not answer is taken not to have the name, because it may be off for good.
 *
 * @param cluster where the job is to be stored; undefined for the mesh's nodes
 * @throws MeshError FAILED_PRECONDITION if the name is taken elsewhere
 */
export function refuseMove(name: string, cluster: string | undefined, search: NameSearch): void {
  const places: (string | undefined)[] = search.inClusters
    .filter(({ details }) => details.id === name)
    .map((job) => job.cluster);
  if (search.isInMesh) places.push(undefined);
  if (places.some((place) => place !== cluster)) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Job ${name} cannot move into or out of a cluster; delete it first`,
    );
  }
}
