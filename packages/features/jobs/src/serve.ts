import type { Feature } from "@pi-controller/feature";
import { jobProcedures } from "./api/procedures.ts";
import { type Method, requests } from "./messages.ts";
import type { SchedulerContext } from "./ports.ts";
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
