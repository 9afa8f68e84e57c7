import { MeshError } from "@pi-controller/schema";
import type { ClusterJob } from "./cluster-job.ts";
import type { Gathered } from "./cluster-search.ts";

const ULID = /^[0-9A-HJKMNP-TV-Z]{26}$/;

export interface Handlers<Output> {
  /** Searches all clusters. */
  readonly find: () => Promise<Gathered<ClusterJob>>;
  /** @throws MeshError NOT_FOUND if the mesh has no such job */
  readonly inMesh: () => Promise<Output>;
  readonly inCluster: (job: ClusterJob) => Promise<Output> | Output;
}

/**
 * Sends a request about a job to wherever the job is. A name means a schedule or service if there is one, so for a name the
 * clusters are asked first. An id is unique, so they are asked only if the mesh does not know it.
 *
 * @throws MeshError NOT_FOUND; UNAVAILABLE if the job may be in a cluster that did not answer
 */
export async function route<Output>(
  id: string,
  { find, inCluster, inMesh }: Handlers<Output>,
): Promise<Output> {
  const byName = ULID.test(id) ? undefined : await find();
  const [first] = byName?.found ?? [];
  if (first?.details.kind === "schedule") return inCluster(first);
  try {
    return await inMesh();
  } catch (error) {
    if (!(error instanceof MeshError && (error.code === "NOT_FOUND" || error.code === "UNAVAILABLE")))
      throw error;
    return inCluster(firstFound(byName ?? (await find()), error));
  }
}

/** @throws `notFound` if every cluster has answered; otherwise MeshError UNAVAILABLE */
export function firstFound(
  { found: [job], silent: [silent] }: Gathered<ClusterJob>,
  notFound: MeshError,
): ClusterJob {
  if (job !== undefined) return job;
  if (silent === undefined) throw notFound;
  throw new MeshError(
    "UNAVAILABLE",
    `${notFound.message}, but cluster ${silent.cluster} did not respond: ${silent.reason}`,
  );
}
