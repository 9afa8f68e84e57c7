import { nodeProblemKey } from "@pi-controller/feature/problems";
import { FailureReporter } from "@pi-controller/kube/failure-reporter";
import { repeat, type Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClusterKey } from "../offers/ports.ts";
import type { ClustersPort, WorkloadsContext } from "../ports.ts";
import type { FailingWorkload } from "./judge-workloads.ts";
import { PAGE_SIZE, scanWorkloads } from "./scan-workloads.ts";
import { failingWorkloadsCollection } from "./workload-problems.ts";

/** The pauses after a scan, for each page that it has read. So a large cluster costs no more CPU than a small one. */
const QUIET_PAUSE_MS = 60_000;
const SUSPECT_PAUSE_MS = 20_000;
/** On the objects of an app: the name of its deployment. */
const APP_LABEL = "apps.pi-controller.io/runtime";

/** Scans a cluster for failing workloads whenever this node is its first working server. While no API responds, the report stands. */
export function watchWorkloads(
  context: WorkloadsContext,
  clusters: ClustersPort,
  cluster: ClusterKey,
): Timer {
  const { clock, documents, logger, nodes } = context;
  const reports = documents.mesh.collection(failingWorkloadsCollection);
  const reporter = new FailureReporter({ clock, reports }, cluster);
  let pauseMs = SUSPECT_PAUSE_MS;

  async function scan(): Promise<void> {
    if (clusters.workingServers(cluster)[0] !== nodes.self) return;
    const { failing, objectsRead, unsettled } = await clusters.access.withApi(cluster.id, (kube) =>
      scanWorkloads(kube, clock.now()),
    );
    const isQuiet = failing.length === 0 && unsettled.size === 0;
    pauseMs = (isQuiet ? QUIET_PAUSE_MS : SUSPECT_PAUSE_MS) * Math.max(1, objectsRead / PAGE_SIZE);
    const failures = failing.map((workload) => ({ ...workload, causes: causesOf(workload) }));
    await reporter.update(failures, (label) => unsettled.has(label));
  }

  function causesOf({ isUnschedulable, labels, lostNode }: FailingWorkload): string[] {
    const missed = clusters
      .nodesOf(cluster)
      .filter(({ kubeName, node }) => !nodes.isAlive(node) && (isUnschedulable || kubeName === lostNode));
    if (missed.length > 0) return missed.map(({ node }) => nodeProblemKey(node));
    if (lostNode !== undefined) return ["cluster data", "cluster address", "cluster k3s", "cluster node"];
    const app = labels?.[APP_LABEL];
    return app === undefined ? [] : [`deployment ${app}`];
  }

  function logFailure(error: unknown): void {
    // The cluster's own checks report an API that is down.
    const isDown = error instanceof MeshError && error.code === "UNAVAILABLE";
    logger[isDown ? "debug" : "warn"]({ error }, "Could not check the cluster's workloads");
  }

  return repeat(clock, () => pauseMs, scan, logFailure);
}
