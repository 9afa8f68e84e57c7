import { backgroundService, type Service, startAll, stopAll } from "@pi-controller/runtime";
import { dataWatch } from "./backup/data-watch.ts";
import { electedLeader } from "./operator/elected-leader.ts";
import type { DeploymentsComponents } from "./ports.ts";
import { endStaleTerm } from "./rollout/status-publisher.ts";

/** The services that run on every node of a cluster, from the cluster's first deployment until the peer stops. */
export function clusterServices(
  components: DeploymentsComponents,
  scheduleBackups: () => Promise<void>,
): Service {
  const services: Service[] = [
    backgroundService("stale leader term", () => endStaleTerm(components)),
    electedLeader(components),
    dataWatch(components, scheduleBackups),
  ];
  return {
    name: "deployments in this cluster",
    start: (signal) => startAll(services, signal),
    stop: () => stopAll(services),
  };
}
