import type { Job, Run } from "../contract/index.ts";

const TIME = "2026-01-01T00:00:00.000Z";

/** A run on the named node, which is still running unless `changes` say otherwise. */
export function sampleRun(nodeName: string, changes: Partial<Run> = {}): Run {
  return {
    id: `run-${nodeName}`,
    job: "job-1",
    node: `id-${nodeName}`,
    nodeName,
    attempt: 1,
    state: "running",
    reason: null,
    exitCode: null,
    signal: null,
    scheduledFor: null,
    createdAt: TIME,
    startedAt: TIME,
    endedAt: null,
    fencingToken: null,
    enforcesLimits: true,
    ...changes,
  };
}

/** A one-off job for all nodes, which is still running unless `changes` say otherwise. */
export function sampleJob(latestRuns: readonly Run[], changes: Partial<Job> = {}): Job {
  return {
    id: "job-1",
    name: "uptime",
    kind: "once",
    state: "running",
    reason: null,
    placement: { kind: "all" },
    targets: latestRuns.map(({ nodeName }) => ({ id: `id-${nodeName}`, name: nodeName })),
    schedule: null,
    nextRunAt: null,
    priority: 0,
    submittedBy: "ada",
    submittedAt: TIME,
    correlationId: "request-1",
    latestRuns: [...latestRuns],
    ...changes,
  };
}
