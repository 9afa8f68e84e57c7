import { defineMetrics, family, type MetricFamily } from "@pi-controller/feature/metrics";
import { jobKindOf } from "./contract/spec.ts";
import type { Run, RunState } from "./contract/views.ts";
import type { JobDefinition } from "./model/definition.ts";

export const jobMetrics = defineMetrics({
  endedRuns: {
    name: "picontroller_job_runs_total",
    help: "Runs that have ended on the node, by result.",
    type: "counter",
    labels: ["result"],
  },
  openRuns: {
    name: "picontroller_job_runs",
    help: "Runs on the node that have not ended.",
    type: "gauge",
    labels: ["state"],
  },
  unplaced: {
    name: "picontroller_jobs_unplaced",
    help: "Jobs that the node is responsible for and that no node can currently run.",
    type: "gauge",
  },
  standing: {
    name: "picontroller_jobs_standing",
    help: "Schedules and services in the mesh.",
    type: "gauge",
    labels: ["kind", "state"],
    isMeshWide: true,
  },
});

export interface JobFigures {
  /** This node's runs that have ended since the peer started. */
  readonly endedRuns: ReadonlyMap<RunState, number>;
  readonly openRuns: readonly Pick<Run, "state">[];
  readonly standingJobs: readonly Pick<JobDefinition, "spec" | "state">[];
  readonly unplacedJobs: number;
}

export const NO_JOBS: JobFigures = { endedRuns: new Map(), openRuns: [], standingJobs: [], unplacedJobs: 0 };

export function collectJobMetrics(figures: JobFigures): MetricFamily[] {
  const { endedRuns, openRuns, standingJobs, unplacedJobs } = figures;
  const ended = (["succeeded", "failed", "cancelled", "lost", "skipped"] as const).map((result) => ({
    labels: { result },
    value: endedRuns.get(result) ?? 0,
  }));
  const open = ["waiting", "running"].map((state) => ({
    labels: { state },
    value: openRuns.filter((run) => run.state === state).length,
  }));
  const standing = ["schedule", "service"].flatMap((kind) =>
    ["active", "paused"].map((state) => ({
      labels: { kind, state },
      value: standingJobs.filter((job) => jobKindOf(job.spec) === kind && job.state === state).length,
    })),
  );
  return [
    family(jobMetrics.endedRuns, ended),
    family(jobMetrics.openRuns, open),
    family(jobMetrics.unplaced, unplacedJobs),
    family(jobMetrics.standing, standing),
  ];
}
