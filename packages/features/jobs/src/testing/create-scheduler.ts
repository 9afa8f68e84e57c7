import type { Feature } from "@pi-controller/feature";
import type { SchedulerContext } from "../ports.ts";
import { Scheduler, type SchedulerPorts } from "../scheduler.ts";
import { serveScheduler } from "../serve.ts";

/** The scheduler without files and without `import()`, which takes real time and so would make a simulation unrepeatable. */
export function createScheduler(
  context: SchedulerContext,
  ports: SchedulerPorts,
): Required<Pick<Feature, "procedures" | "services">> & { readonly scheduler: Scheduler } {
  const scheduler = new Scheduler(context, ports);
  const { procedures, services } = serveScheduler(context, { hasJobs: true, load: async () => scheduler });
  return { procedures, scheduler, services: [scheduler, ...services] };
}
