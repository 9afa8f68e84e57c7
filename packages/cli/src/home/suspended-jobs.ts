import { type Caller, plainText } from "@pi-controller/cli-kit";
import { isSuspended, listJobs } from "@pi-controller/jobs/contract";
import type { Plan } from "./plan.ts";
import { jobs } from "./sections.ts";

/** Names the file's jobs that stay suspended. Resuming signs a job in the user's name, so that is left to the user. */
export async function suspendedJobsText(mesh: Caller, plan: Plan): Promise<string> {
  const unchanged = plan.of(jobs).unchanged.map(({ spec }) => spec.name);
  if (unchanged.length === 0) return "";
  // The first page has all schedules and services.
  const { items } = await mesh.call(listJobs, { limit: 1 });
  return items
    .filter((job) => isSuspended(job) && unchanged.includes(job.name))
    .map(({ name }) => plainText(name))
    .map((name) => `The job ${name} is suspended. To start it again: pictl jobs resume ${name}\n`)
    .join("");
}
