import { MeshError } from "@pi-controller/schema";
import type { ClusterJob } from "./cluster-job.ts";
import type { Gathered } from "./cluster-search.ts";

/** What the mesh and the clusters know about a name. */
export interface NameSearch {
  /** Whether a schedule or service on the mesh's nodes has it. */
  readonly isInMesh: boolean;
  readonly inClusters: Gathered<ClusterJob>;
}

/**
 * A schedule or service replaces the one of the same name, which is impossible if that is stored elsewhere. A new name therefore
 * needs an answer from every other cluster. Replacing a job where it is does not, so a cluster that is down cannot block that.
 *
 * @param cluster where the job is to be stored; undefined for the mesh's nodes
 * @throws MeshError FAILED_PRECONDITION if the name is taken elsewhere; UNAVAILABLE if it may be
 */
export function refuseMove(name: string, cluster: string | undefined, search: NameSearch): void {
  const { found, silent } = search.inClusters;
  const places: (string | undefined)[] = found
    .filter(({ details }) => details.id === name)
    .map((job) => job.cluster);
  if (search.isInMesh) places.push(undefined);
  if (places.some((place) => place !== cluster)) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Job ${name} cannot move into or out of a cluster; delete it first`,
    );
  }
  const unknown = silent.find((each) => each.cluster !== cluster);
  if (unknown === undefined || places.length > 0) return;
  throw new MeshError(
    "UNAVAILABLE",
    `Cluster ${unknown.cluster} did not respond, and may already have a schedule named ${name}: ${unknown.reason}`,
  );
}
