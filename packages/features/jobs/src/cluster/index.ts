// Jobs whose placement is a cluster. They are stored in Kubernetes alone, as a Job or CronJob, and the scheduler never sees them.
import type { CallContext, Implementation } from "@pi-controller/procedures";
import * as contract from "../contract/jobs.ts";
import type { ClusterJobsComponents } from "./implementations.ts";
import { serverDefinitions } from "./procedures.ts";

const ROUTED = new Set<Implementation["definition"]>([
  contract.submitJob,
  contract.planJob,
  contract.listJobs,
  contract.getJob,
  contract.listRuns,
  contract.readRunOutput,
  contract.followJob,
  contract.cancelJob,
  contract.signalJob,
  contract.pauseJob,
  contract.resumeJob,
  contract.triggerJob,
  contract.deleteJob,
]);

/**
 * Makes the procedures of jobs cover clusters too. The code for that is loaded on first use.
 *
 * @param mesh the procedures for jobs on the mesh's nodes
 * @returns their replacements, and the procedures that the servers of a cluster answer
 */
export function withClusterJobs(
  mesh: readonly Implementation[],
  components: ClusterJobsComponents,
): Implementation[] {
  let loaded: Promise<readonly Implementation[]> | undefined;
  const lazily = (definition: Implementation["definition"]): Implementation => ({
    definition,
    async run(input, call) {
      loaded ??= import("./implementations.ts").then((module) =>
        module.implementClusterJobs(mesh, components),
      );
      const implementation = (await loaded).find((each) => each.definition === definition);
      if (implementation === undefined) throw new Error(`${definition.name} is not implemented for clusters`);
      return implementation.run(input, call);
    },
  });
  return [
    ...mesh.map((each) => (ROUTED.has(each.definition) ? { ...each, ...lazily(each.definition) } : each)),
    ...serverDefinitions.map(lazily),
  ];
}

/** For a schedule or service that returns to the mesh's nodes without a submission. @throws MeshError as `refuseMove` */
export async function requireNotInCluster(
  components: ClusterJobsComponents,
  name: string,
  call: CallContext,
): Promise<void> {
  if (components.clusters.names().length === 0) return;
  await (await import("./implementations.ts")).refuseMoveToMesh(components, name, call);
}
