import type { Access } from "@pi-controller/schema";
import { RUN_JOBS } from "../contract/jobs.ts";
import type { JobSpec } from "../contract/spec.ts";
import { usesHardware } from "./placement.ts";

/** Checked on admission, because the scope of the API token that signed a job is not known for as long as the job runs. */
export const RESERVE_PINS: Access = { verb: "create", resource: "gpio", namespace: "default" };

/** The rights that the signer of an active job needs. */
export function rightsToRun(spec: JobSpec): Access[] {
  return usesHardware(spec) ? [RUN_JOBS, RESERVE_PINS] : [RUN_JOBS];
}
