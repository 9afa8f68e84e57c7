import type { Feature } from "@pi-controller/feature";
import { backgroundService } from "@pi-controller/runtime";
import { jobProcedures } from "./api/procedures.ts";
import { type Method, requests } from "./messages.ts";
import type { SchedulerContext } from "./ports.ts";
import type { SchedulerLoader } from "./scheduler-loader.ts";

/** Connects a scheduler to users and other peers. It is loaded by the first request that needs it. */
export function serveScheduler(
  { network }: Pick<SchedulerContext, "network">,
  loader: Pick<SchedulerLoader, "hasJobs" | "load">,
): Required<Pick<Feature, "procedures" | "services">> {
  const handlers = backgroundService("requests about jobs", (subscriptions) => {
    for (const method of Object.keys(requests) as Method[]) {
      subscriptions.add(
        network.handle(method, async (request) => (await loader.load()).answer(method, request)),
      );
    }
  });
  const procedures = jobProcedures(
    async () => (await loader.load()).api,
    () => loader.hasJobs,
  );
  return { procedures, services: [handlers] };
}
