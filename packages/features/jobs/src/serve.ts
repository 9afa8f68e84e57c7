import type { Feature } from "@pi-controller/feature";
import { backgroundService } from "@pi-controller/runtime";
import { jobProcedures } from "./api/procedures.ts";
import { type Method, requests } from "./messages.ts";
import type { SchedulerContext } from "./ports.ts";
import type { Scheduler } from "./scheduler.ts";

/**
 * Connects a scheduler to users and other peers.
 *
 * @param load called for each request, so that the scheduler need not exist before the first
 */
export function serveScheduler(
  { network }: Pick<SchedulerContext, "network">,
  load: () => Scheduler | Promise<Scheduler>,
): Required<Pick<Feature, "procedures" | "services">> {
  const handlers = backgroundService("requests about jobs", (subscriptions) => {
    for (const method of Object.keys(requests) as Method[]) {
      subscriptions.add(network.handle(method, async (request) => (await load()).answer(method, request)));
    }
  });
  return { procedures: jobProcedures(async () => (await load()).api), services: [handlers] };
}
