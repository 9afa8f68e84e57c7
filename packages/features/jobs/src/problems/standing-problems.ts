// The problems of schedules and services. No node has all runs of a job, so each target judges its own runs, and the first
// custodian judges a job that may run anywhere.
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { NodeId } from "@pi-controller/schema";
import type { JobStore } from "../history/job-store.ts";
import type { Members } from "../members.ts";
import { type AcceptedJob, runsAnywhere } from "../model/definition.ts";
import { CLOCK_CORRECTION_MS } from "../model/due-work.ts";
import { newestFirst, type RunRecord } from "../model/runs.ts";
import type { SchedulerContext } from "../ports.ts";
import { suspensionOf } from "../revocation.ts";
import { commandOf } from "../sensors/sensor-job.ts";
import { ABOUT_JOBS } from "./about-jobs.ts";
import { runVerdict } from "./run-verdict.ts";

/** Enough to see past retries, and past runs that gave way to others. */
const RECENT_RUNS = 20;

interface Components extends Pick<SchedulerContext, "evidence" | "nodes" | "now"> {
  readonly members: Pick<Members, "custodiansOf" | "isPresent" | "targetsOfJob">;
  readonly store: Pick<JobStore, "runs" | "standingJobs" | "triggeredRuns" | "waitingReason">;
}

type Wording = Omit<Problem, keyof typeof ABOUT_JOBS>;

/** Reads the job database. A paused job has no problems. */
export function standingProblems(components: Components): Problem[] {
  const active = components.store.standingJobs().filter(({ state }) => state === "active");
  return active.flatMap((job) =>
    problemsOf(components, job).map((wording) => ({ ...ABOUT_JOBS, ...wording, page: `jobs/${job.id}` })),
  );
}

function problemsOf(components: Components, job: AcceptedJob): Wording[] {
  const suspension = suspensionOf(components, job);
  if (suspension !== undefined) return [suspended(job, suspension)];
  return runsAnywhere(job) ? problemsAnywhere(components, job) : problemsOnTargets(components, job);
}

function problemsAnywhere(components: Components, job: AcceptedJob): Wording[] {
  const { members, nodes, store } = components;
  if (members.custodiansOf(job)[0] !== nodes.self) return [];
  const reason = store.waitingReason(job.id);
  if (reason === null) return runProblems(components, job);
  const absent = nodes.all().filter((node) => !members.isPresent(node));
  return [{ ...unplaced(job, reason), causes: absent.map(nodeProblemKey) }];
}

function problemsOnTargets(components: Components, job: AcceptedJob): Wording[] {
  const { members, nodes } = components;
  const targets = members.targetsOfJob(job);
  if (targets.length === 0) return [{ ...unplaced(job, "No node has its labels"), isMeshWide: true }];
  const absent = targets.filter((node) => !nodes.all().includes(node) || !members.isPresent(node));
  return [
    ...absent.map((node) => absentTarget(components, job, node)),
    ...(targets.includes(nodes.self) ? runProblems(components, job, nodes.self) : []),
  ];
}

/** Users know a device's job only as that device's script. */
function titleOf({ id, spec }: AcceptedJob): string {
  const device = commandOf(spec)?.sensor;
  return device === undefined ? `job ${id}` : `script of ${device}`;
}

function nounOf({ spec }: AcceptedJob): string {
  return commandOf(spec) === undefined ? "job" : "device";
}

function suspended(job: AcceptedJob, reason: string): Wording {
  const { id } = job;
  return {
    key: `job ${id}`,
    title: `The ${titleOf(job)} is suspended`,
    remedy: asSentence(`It cannot run: ${reason}`),
    causes: [`signature job ${id}`],
    isMeshWide: true,
  };
}

function unplaced(job: AcceptedJob, reason: string): Wording {
  return {
    key: `job ${job.id}`,
    title: `No node can run the ${titleOf(job)}`,
    text: asSentence(reason),
    remedy: `Give a node what the ${nounOf(job)} needs, or change the ${nounOf(job)}.`,
  };
}

function absentTarget({ nodes }: Components, job: AcceptedJob, node: NodeId): Wording {
  const common = { key: `job target ${job.id} ${node}`, isMeshWide: true };
  if (!nodes.all().includes(node))
    return {
      ...common,
      title: `A node of the ${titleOf(job)} has left the mesh`,
      remedy: `Choose other nodes for the ${nounOf(job)}, or delete it.`,
    };
  return {
    ...common,
    title: `The ${titleOf(job)} is on ${nodes.nameOf(node)}, which is down`,
    remedy: `Bring that node back, or choose another one for the ${nounOf(job)}.`,
    causes: [nodeProblemKey(node)],
  };
}

/** The title names no node, so that a job that fails on all nodes is one entry. @param node limits the runs to that node's */
function runProblems(components: Components, job: AcceptedJob, node?: NodeId): Wording[] {
  const verdict = runVerdict(job, recentRuns(components, job, node), components.now());
  if (verdict === undefined) return [];
  const { claim, run } = verdict;
  const sensor = commandOf(job.spec)?.sensor;
  const outcome = run.exitCode === null ? run.state : `exited with code ${run.exitCode}`;
  return [
    {
      key: `job ${job.id}`,
      title: `The ${titleOf(job)} ${claim}`,
      text: asSentence(`On ${run.nodeName}: ${run.reason ?? outcome}`),
      remedy: `See its runs and their output on its page, or with pictl jobs logs ${job.id}.`,
      causes: [
        ...(run.startedAt === null ? [`job secrets ${job.id}`] : []),
        ...(run.state === "lost" ? [nodeProblemKey(run.node)] : []),
        ...(sensor === undefined ? [] : [`device ${sensor}`]),
      ],
    },
  ];
}

/** Newest first, without those that a wrong clock has dated in the future. */
function recentRuns({ now, store }: Components, { id }: AcceptedJob, node: NodeId | undefined): RunRecord[] {
  return [...store.runs(id, RECENT_RUNS, node), ...store.triggeredRuns(id, RECENT_RUNS, node)]
    .filter(({ createdAt }) => Date.parse(createdAt) <= now() + CLOCK_CORRECTION_MS)
    .sort(newestFirst);
}
