import { type Implementation, implement, withDryRun } from "@pi-controller/procedures";
import {
  cancelJob,
  deleteJob,
  followJob,
  getJob,
  listJobs,
  listRuns,
  pauseJob,
  planJob,
  readRunOutput,
  resumeJob,
  signalJob,
  submitJob,
  triggerJob,
} from "../contract/jobs.ts";
import type { CapacityTracker } from "../execution/capacity.ts";
import type { Executor } from "../execution/executor.ts";
import {
  findAtNode,
  followAtNode,
  inspectAtNode,
  listAtNode,
  readAtNode,
  signalAtNode,
} from "../messages.ts";
import type { JobControls } from "./controls.ts";
import type { Followers } from "./followers.ts";
import type { LocalHistory } from "./local-history.ts";
import type { Queries } from "./queries.ts";
import type { Submissions } from "./submissions.ts";

export interface JobsApi {
  readonly capacity: CapacityTracker;
  readonly controls: JobControls;
  readonly executor: Pick<Executor, "signal">;
  readonly followers: Followers;
  readonly history: LocalHistory;
  readonly queries: Queries;
  readonly submissions: Submissions;
}

/**
 * @param load called for each request, so that the scheduler need not exist before the first
 * @param hasJobs spares a node that has never had a job from loading it when others search the mesh
 */
export function jobProcedures(load: () => Promise<JobsApi>, hasJobs: () => boolean): Implementation[] {
  return [
    withDryRun(
      implement(submitJob, async (request, call) => {
        const { controls, submissions } = await load();
        const job = await submissions.submit(request, call);
        call.tell?.({ revision: submissions.revisionOf(job.id) });
        return controls.localView(job);
      }),
    ),
    implement(planJob, async (request, call) => {
      const { queries, submissions } = await load();
      const spec = submissions.withTimeZone(request);
      return {
        ...(await queries.plan(spec, call)),
        ...(spec.schedule && { timeZone: spec.schedule.timeZone }),
      };
    }),
    implement(listJobs, async (input, call) => (await load()).queries.list(input, call)),
    implement(getJob, async ({ id }, call) => {
      const { queries, submissions } = await load();
      call.tell?.({ revision: submissions.revisionOf(id) });
      return queries.get(id, call);
    }),
    implement(listRuns, async (input, call) => (await load()).queries.runs(input, call)),
    implement(readRunOutput, async (input, call) => (await load()).queries.output(input, call)),
    implement(followJob, async (input, call) => (await load()).followers.follow(input, call)),
    implement(cancelJob, async ({ id }, call) => (await load()).controls.cancel(id, call)),
    implement(signalJob, async ({ id, signal }, call) => (await load()).controls.signal(id, signal, call)),
    implement(pauseJob, async ({ id }, call) => (await load()).controls.pause(id, call)),
    implement(resumeJob, async (input, call) => (await load()).controls.resume(input, call)),
    implement(triggerJob, async ({ id }, call) => (await load()).controls.trigger(id, call)),
    withDryRun(implement(deleteJob, async ({ id }, call) => (await load()).controls.delete(id, call))),

    implement(listAtNode, async (input) => ({
      accounts: hasJobs() ? (await load()).history.list(input) : [],
    })),
    implement(findAtNode, async (input, call) => ({
      accounts: hasJobs() ? (await load()).history.find(input, call) : [],
    })),
    implement(readAtNode, async (input) => (await load()).history.read(input)),
    implement(followAtNode, async (input, call) => {
      const { cursor, news } = await (await load()).history.follow(input, call);
      return { cursor, changes: [news], coalesced: 0 };
    }),
    implement(signalAtNode, async ({ job, signal }) => ({
      runs: await (await load()).executor.signal(job, signal),
    })),
    implement(inspectAtNode, async ({ demand }) => {
      const { capacity } = await load();
      const survey = await capacity.survey(demand);
      return {
        reasons: capacity.obstacles(demand, survey),
        enforcesLimits: survey.capabilities.enforcesLimits,
      };
    }),
  ];
}
