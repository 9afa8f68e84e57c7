import type { Caller, Mesh } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { getJob, type Job, type JobSpec, jobKindOf } from "../contract/index.ts";

/** Whether submitting `spec` replaces a schedule or service. */
export async function wouldReplace(mesh: Caller, spec: JobSpec): Promise<boolean> {
  return jobKindOf(spec) !== "once" && (await standingJob(mesh, spec.name)) !== undefined;
}

/** The time zone of the schedule that has this name, or else the mesh's. */
export async function defaultTimeZone(
  mesh: Pick<Mesh, "call" | "timeZone">,
  name: string | undefined,
): Promise<string | undefined> {
  return (await standingJob(mesh, name))?.schedule?.timeZone ?? mesh.timeZone();
}

/** Also undefined if the mesh cannot tell, which must not stop the submission. */
async function standingJob(mesh: Caller, name: string | undefined): Promise<Job | undefined> {
  if (name === undefined) return undefined;
  try {
    const job = await mesh.call(getJob, { id: name });
    return job.kind === "once" ? undefined : job;
  } catch (error) {
    if (error instanceof MeshError) return undefined;
    throw error;
  }
}
