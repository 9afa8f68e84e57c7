import type * as z from "zod";
import { type Job, submitJob } from "../contract/index.ts";
import { answersTo, type CallOptions, type JobCaller, type JobUpdate, updatesOf } from "./watch-job.ts";

export interface StartedJob {
  readonly job: Job;
  /** Follows the job as `watchJob` does. Leaving the loop or aborting the signal does not stop the job. */
  readonly updates: AsyncGenerator<JobUpdate, void>;
}

/**
 * Submits a job, whose first seconds of state and output come in the same response. A submission that may have arrived is
 * never repeated.
 *
 * @throws MeshError as `jobs.submit`
 */
export async function startJob(
  client: JobCaller,
  request: z.input<typeof submitJob.input>,
  options: CallOptions & { readonly idempotencyKey?: string } = {},
): Promise<StartedJob> {
  const { idempotencyKey: _key, ...following } = options;
  const response = answersTo(client, { definition: submitJob, input: request }, options);
  const job = (await response.next()).value as Job;
  return { job, updates: updatesOf(client, { id: job.id, response }, following) };
}
