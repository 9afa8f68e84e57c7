import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { getJob, type JobSpec, jobKindOf } from "../contract/index.ts";

/** Whether submitting `spec` replaces a schedule or service. False if the mesh cannot tell, which must not stop the submission. */
export async function wouldReplace(mesh: Caller, spec: JobSpec): Promise<boolean> {
  if (jobKindOf(spec) === "once" || spec.name === undefined) return false;
  try {
    return (await mesh.call(getJob, { id: spec.name })).kind !== "once";
  } catch (error) {
    if (error instanceof MeshError) return false;
    throw error;
  }
}
