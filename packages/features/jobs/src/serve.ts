import type { Feature } from "@pi-controller/feature";
import type { JobRuns } from "@pi-controller/procedures";
import { jobProcedures } from "./api/procedures.ts";
import { type Method, requests } from "./messages.ts";
import type { SchedulerContext } from "./ports.ts";
import { runEvidence, runOfEvidence, runOfToken } from "./roles/credentials.ts";
import type { SchedulerLoader } from "./scheduler-loader.ts";

/** Connects a scheduler to users and other peers. It is loaded by the first request that needs it. */
export function serveScheduler(
  { network }: Pick<SchedulerContext, "network">,
  loader: Pick<SchedulerLoader, "hasJobs" | "load">,
): Required<Feature>["procedures"] {
  // Never unregistered. Without a handler, a peer that is starting or stopping would look like a version without jobs.
  for (const method of Object.keys(requests) as Method[]) {
    network.handle(method, async (request) => (await loader.load()).answer(method, request));
  }
  return jobProcedures(
    async () => (await loader.load()).api,
    () => loader.hasJobs,
  );
}

/** Lets the peer identify the runs that call its API. Other credentials do not load the scheduler. */
export function jobRunsOf(
  { signer }: Pick<SchedulerContext, "signer">,
  loader: Pick<SchedulerLoader, "load">,
): JobRuns {
  return {
    ofToken: (token) =>
      runOfToken(token) === undefined ? undefined : loader.load().then(({ roles }) => roles.ofToken(token)),
    ofEvidence: (evidence, from) =>
      runOfEvidence(evidence) === undefined
        ? undefined
        : loader.load().then(({ roles }) => roles.ofEvidence(evidence, from)),
    evidenceFor: (run, audience) => runEvidence(signer, run, audience),
  };
}
