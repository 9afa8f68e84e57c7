import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import {
  type Failure,
  type FailureReport,
  failuresCollection,
  objectLabel,
} from "@pi-controller/kube/failures";
import { MINUTE_MS } from "@pi-controller/schema";

export const failingWorkloadsCollection = failuresCollection("failing-workloads");

/** After a power cut, pods crash until the services that they need are up. */
const GRACE_MS = 3 * MINUTE_MS;

/** One problem for each failing workload of a cluster, and one for all that its report has no room for. */
export function workloadProblems({ cluster: { id }, failures, hasMore }: FailureReport): Problem[] {
  const common = {
    severity: "warning",
    page: `clusters/${id}`,
    manual: "guides/workloads#when-a-workload-fails",
    // No namespace, because listing workloads needs the right for all of them.
    right: { verb: "list", resource: "workloads" },
    isMeshWide: true,
    alert: { topic: "jobs", graceMs: GRACE_MS },
  } as const;
  const problems = failures.map(
    (failure): Problem => ({
      ...common,
      key: `workload ${id} ${objectLabel(failure)}`,
      title: `The ${objectLabel(failure)} in cluster ${id} is failing`,
      text: asSentence(failure.reason),
      remedy: remedyFor(failure),
      causes: failure.causes,
    }),
  );
  if (!hasMore) return problems;
  const title = `More workloads in cluster ${id} are failing`;
  return [
    ...problems,
    { ...common, key: `workloads ${id}`, title, remedy: "See them with: pictl clusters workloads list" },
  ];
}

function remedyFor({ kind }: Failure): string {
  const look = "See its pods and their logs on the cluster's page, or with pictl clusters workloads.";
  if (kind === "CronJob") return `${look} This ends when a run succeeds, or you delete its failed Jobs.`;
  return kind === "Job" || kind === "Pod" ? `${look} Delete it if you no longer need it.` : look;
}
