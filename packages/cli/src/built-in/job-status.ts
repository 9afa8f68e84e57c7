import type { Caller } from "@pi-controller/cli-kit";
import { type Job, listJobs } from "@pi-controller/jobs/contract";
import { ifAnswered } from "../if-answered.ts";

/** Longer than a node waits for others, or for a cluster. */
const TIMEOUT_MS = 6_000;

type JobStatus = Pick<Job, "kind" | "name" | "reason" | "state">;

/** The schedules and services. @returns null if the node cannot tell, or the user may not list jobs */
export async function readStandingJobs(client: Caller): Promise<JobStatus[] | null> {
  const list = await ifAnswered(client.call(listJobs, { limit: 1 }, { timeoutMs: TIMEOUT_MS }));
  const standing = list?.items.filter(({ kind }) => kind !== "once");
  return standing?.map(({ kind, name, reason, state }) => ({ name, kind, state, reason })) ?? null;
}

/** Counts the jobs of each kind. @returns null if there are none */
export function standingJobsText(jobs: readonly JobStatus[]): string | null {
  const counts = [...Map.groupBy(jobs, ({ kind }) => kind)].map(
    ([kind, { length }]) => `${length} ${kind}${length === 1 ? "" : "s"}`,
  );
  return jobs.length === 0 ? null : counts.toSorted().join(", ");
}
