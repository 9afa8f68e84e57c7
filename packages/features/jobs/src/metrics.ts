import type { MetricFamily } from "@pi-controller/feature/metrics";
import { jobKindOf } from "./contract/spec.ts";
import type { Run, RunState } from "./contract/views.ts";
import type { JobDefinition } from "./model/definition.ts";

export interface JobFigures {
  /** This node's runs that have ended since the peer started. */
  readonly endedRuns: ReadonlyMap<RunState, number>;
  readonly openRuns: readonly Pick<Run, "state">[];
  readonly standingJobs: readonly Pick<JobDefinition, "spec" | "state">[];
  readonly unplacedJobs: number;
}

export const NO_JOBS: JobFigures = { endedRuns: new Map(), openRuns: [], standingJobs: [], unplacedJobs: 0 };

export function jobMetrics({ endedRuns, openRuns, standingJobs, unplacedJobs }: JobFigures): MetricFamily[] {
  return [
    {
      name: "picontroller_job_runs_total",
      help: "Runs that have ended on this node, by result.",
      type: "counter",
      samples: (["succeeded", "failed", "cancelled", "lost", "skipped"] as const).map((result) => ({
        labels: { result },
        value: endedRuns.get(result) ?? 0,
      })),
    },
    {
      name: "picontroller_job_runs",
      help: "Runs on this node that have not ended.",
      type: "gauge",
      samples: ["waiting", "running"].map((state) => ({
        labels: { state },
        value: openRuns.filter((run) => run.state === state).length,
      })),
    },
    {
      name: "picontroller_jobs_unplaced",
      help: "Jobs that this node is responsible for and that no node can currently run.",
      type: "gauge",
      samples: [{ value: unplacedJobs }],
    },
    {
      name: "picontroller_jobs_standing",
      help: "Schedules and services in the mesh.",
      type: "gauge",
      samples: ["schedule", "service"].flatMap((kind) =>
        ["active", "paused"].map((state) => ({
          labels: { kind, state },
          value: standingJobs.filter((job) => jobKindOf(job.spec) === kind && job.state === state).length,
        })),
      ),
    },
  ];
}
