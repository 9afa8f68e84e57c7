import type { Feature } from "@pi-controller/feature";
import { type ResourceContext, withResources } from "@pi-controller/feature/resources";
import { backgroundService } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { SchedulerContext } from "../ports.ts";
import { Scheduler, type SchedulerPorts } from "../scheduler.ts";
import { serveScheduler } from "../serve.ts";
import { type JobResources, jobResources } from "../standing/kind.ts";

/** The scheduler without files and without `import()`, which takes real time and so would make a simulation unrepeatable. */
export function createScheduler(
  context: SchedulerContext & ResourceContext,
  ports: Omit<SchedulerPorts, "resources">,
): Feature & { readonly scheduler: Scheduler } {
  const resources: JobResources = jobResources(context, () => ({ load, loaded: scheduler }));
  const scheduler = new Scheduler(context, { ...ports, resources });
  let isRunning = false;
  const availability = backgroundService("requests about jobs", (subscriptions) => {
    isRunning = true;
    subscriptions.add(() => {
      isRunning = false;
    });
  });
  async function load(): Promise<Scheduler> {
    if (!isRunning) throw new MeshError("UNAVAILABLE", "This node is starting or shutting down");
    return scheduler;
  }
  const procedures = serveScheduler(context, { hasJobs: true, load });
  return withResources([resources], { procedures, scheduler, services: [scheduler, availability] });
}
