import type { ClusterAccess } from "@pi-controller/kube";
import {
  type Answer,
  type CallContext,
  type Implementation,
  implement,
  requireRevision,
} from "@pi-controller/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  cancelJob,
  deleteJob,
  followJob,
  getJob,
  type JobRequest,
  type JobSpec,
  jobKindOf,
  jobWithTimeZone,
  listJobs,
  listRuns,
  pauseJob,
  planJob,
  readRunOutput,
  resumeJob,
  signalJob,
  submitJob,
  triggerJob,
} from "../contract/index.ts";
import { checkSpec } from "../model/check-spec.ts";
import type { ClusterJob, ClusterJobComponents } from "./cluster-job.ts";
import { findInClusters, listInClusters } from "./cluster-search.ts";
import { clusterNotes, kubernetesTimes, kubernetesTiming } from "./cron-schedule.ts";
import { CURSOR_PREFIX } from "./follow.ts";
import { requireRoomForSchedule } from "./job-store.ts";
import { mergePage } from "./merge-pages.ts";
import { type JobAction, submitOnServer } from "./procedures.ts";
import { firstFound, route } from "./route.ts";
import { type ServerComponents, serverProcedures } from "./server.ts";
import { sendSigned } from "./signed-requests.ts";
import { checkClusterSpec } from "./unsupported.ts";

const PREVIEWED_RUNS = 5;

export interface ClusterJobsComponents extends ClusterJobComponents, ServerComponents {
  readonly clusters: ClusterAccess;
  readonly timeZone: () => string | undefined;
}

/** Runs the mesh's own implementation of a procedure. */
type InMesh = <Input extends z.ZodObject, Output extends z.ZodType>(
  definition: ProcedureDefinition<Input, Output>,
  input: z.output<Input>,
  call: CallContext,
) => Promise<z.output<Output>>;

/** The mesh keeps no record of a job in a cluster. */
const NO_REVISION = "none";

export function implementClusterJobs(
  mesh: readonly Implementation[],
  components: ClusterJobsComponents,
): Implementation[] {
  const inMesh: InMesh = async (definition, input, call) => {
    const implementation = mesh.find((each) => each.definition.name === definition.name);
    if (implementation === undefined) throw new Error(`${definition.name} is not implemented`);
    return definition.output.parse(await implementation.run(input, call));
  };
  return [
    ...submitProcedures(components, inMesh),
    ...existingJobProcedures(components, inMesh),
    implement(listJobs, async (query, call) => {
      const [page, { found, silent }] = await Promise.all([
        inMesh(listJobs, query, call),
        listInClusters(components, call),
      ]);
      const unreachable = silent.map(({ cluster, reason }) => ({
        id: `cluster-${cluster}`,
        name: `cluster ${cluster}`,
        reason,
      }));
      return { ...mergePage(page, found, query), unreachable: [...page.unreachable, ...unreachable] };
    }),
    ...serverProcedures(components),
  ];
}

function submitProcedures(components: ClusterJobsComponents, inMesh: InMesh): Implementation[] {
  const { clusters, newId, now } = components;
  /** What both a dry run and a submission refuse. @returns the job's cluster; undefined for the mesh's nodes */
  const check = async (spec: JobSpec, secretNames: readonly string[], call: CallContext) => {
    const cluster = spec.placement.kind === "cluster" ? spec.placement.cluster : undefined;
    if (cluster !== undefined) {
      checkClusterSpec(spec);
      checkSpec(spec, secretNames, now());
      if (!clusters.names().includes(cluster))
        throw new MeshError("NOT_FOUND", `Cluster ${cluster} not found`);
    }
    const id = standingNameOf(spec);
    if (id !== undefined && clusters.names().length > 0) {
      const [{ found }, job] = await Promise.all([
        findInClusters(components, id, call),
        inMesh(getJob, { id }, call).catch(unlessUnknown),
      ]);
      refuseMove(id, cluster, { inClusters: found, isInMesh: job?.id === id });
    }
    return cluster;
  };
  /** Gives a schedule without a time zone that of the CronJob that it replaces, or else the mesh's. */
  const withTimeZone = async <Given extends JobRequest>(request: Given, call: CallContext) => {
    const { name, placement, schedule } = request;
    const mayKeep = placement.kind === "cluster" && schedule !== undefined && schedule.timeZone === undefined;
    const before =
      mayKeep && name !== undefined ? (await findInClusters(components, name, call)).found[0] : undefined;
    return jobWithTimeZone(request, before?.details.schedule?.timeZone ?? components.timeZone());
  };
  return [
    implement(submitJob, async (input, call) => {
      const { direct, paused, secrets = {}, ...spec } = await withTimeZone(input, call);
      const cluster = await check(spec, Object.keys(secrets), call);
      if (cluster === undefined) return inMesh(submitJob, input, call);
      if (direct === true) throw fieldError("Invalid job: direct", "direct", "is not supported in a cluster");
      if (paused === true) {
        throw fieldError(
          "Invalid job: paused",
          "paused",
          "is not supported in a cluster; pause it afterwards",
        );
      }
      const id = standingNameOf(spec) ?? newId();
      requireRevision(NO_REVISION, `The job ${id}`, call);
      call.tell?.({ revision: NO_REVISION });
      return sendSigned(components, submitOnServer, { cluster, id, body: { spec, secrets } }, call);
    }),
    implement(planJob, async (request, call) => {
      const spec = await withTimeZone(request, call);
      const cluster = await check(spec, [], call);
      if (cluster === undefined) return inMesh(planJob, request, call);
      if (spec.schedule === undefined) return { nodes: [], nextRuns: [] };
      const others = (await listInClusters(components, call)).found.filter(
        ({ id, kind, placement }) =>
          kind === "schedule" &&
          id !== spec.name &&
          placement.kind === "cluster" &&
          placement.cluster === cluster,
      );
      requireRoomForSchedule(others.length);
      const times = kubernetesTimes(kubernetesTiming(spec.schedule), now(), PREVIEWED_RUNS);
      const nextRuns = times.map((ms) => new Date(ms).toISOString());
      return {
        nodes: [],
        nextRuns,
        timeZone: spec.schedule.timeZone,
        notes: clusterNotes(spec.schedule, now()),
      };
    }),
  ];
}

function standingNameOf(spec: JobSpec): string | undefined {
  return jobKindOf(spec) === "once" ? undefined : spec.name;
}

function existingJobProcedures(components: ClusterJobsComponents, inMesh: InMesh): Implementation[] {
  const routed = <Input extends z.ZodObject & z.ZodType<{ readonly id: string }>, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    inCluster: (
      job: ClusterJob,
      input: z.output<Input>,
      call: CallContext,
    ) => Answer<Output> | Promise<Answer<Output>>,
  ): Implementation =>
    implement(definition, (input, call) =>
      route<Answer<Output>>(input.id, {
        find: () => findInClusters(components, input.id, call),
        inMesh: () => inMesh(definition, input, call) as Promise<Answer<Output>>,
        inCluster: (job) => inCluster(job, input, call),
      }),
    );
  const change = (action: JobAction) => async (job: ClusterJob) => {
    await job.change(action);
    return { unreachable: [] };
  };
  const changeAndShow = (action: JobAction) => async (job: ClusterJob) => {
    await job.change(action);
    return job.refresh();
  };
  return [
    routed(getJob, (job, _, { tell }) => {
      tell?.({ revision: NO_REVISION });
      return job.details;
    }),
    routed(listRuns, (job, { limit, node }) => ({
      items: node === undefined ? job.runs.slice(0, limit) : [],
      unreachable: [],
    })),
    routed(readRunOutput, (job, input) => job.readOutput(input.run, input)),
    routed(cancelJob, change("cancel")),
    routed(deleteJob, change("delete")),
    routed(pauseJob, changeAndShow("pause")),
    routed(resumeJob, changeAndShow("resume")),
    routed(signalJob, async (job, { signal }) => ({ signalled: await job.signal(signal), unreachable: [] })),
    routed(triggerJob, (job) => job.trigger(components.newId())),
    implement(followJob, async (input, call) => {
      const { cursor, id } = input;
      const find = () => findInClusters(components, id, call);
      const followInMesh = () => inMesh(followJob, input, call);
      if (cursor === undefined)
        return route(id, { find, inMesh: followInMesh, inCluster: (job) => job.follow(input) });
      // The cursor says where the job is, which saves a search on every poll.
      if (!cursor.startsWith(CURSOR_PREFIX)) return followInMesh();
      return firstFound(await find(), new MeshError("NOT_FOUND", `Job ${id} not found`)).follow(input);
    }),
  ];
}

/** A node that is down, or a caller who may only list jobs, leaves the name unknown too. */
function unlessUnknown(error: unknown): undefined {
  const codes = ["NOT_FOUND", "PERMISSION_DENIED", "UNAVAILABLE"];
  if (error instanceof MeshError && codes.includes(error.code)) return undefined;
  throw error;
}

/** @throws MeshError as `refuseMove` */
export async function refuseMoveToMesh(
  components: ClusterJobsComponents,
  name: string,
  call: CallContext,
): Promise<void> {
  const { found } = await findInClusters(components, name, call);
  refuseMove(name, undefined, { inClusters: found, isInMesh: false });
}

/** The result of looking up a name in the mesh, and in the clusters that answered. */
interface NameSearch {
  /** Whether a schedule or service on the mesh's nodes has it. */
  readonly isInMesh: boolean;
  readonly inClusters: readonly ClusterJob[];
}

/**
 * A schedule or service replaces the one of the same name, which is impossible if that is stored elsewhere. A cluster that does
 * not answer is taken not to have the name, because it may be off for good.
 *
 * @param cluster where the job is to be stored; undefined for the mesh's nodes
 * @throws MeshError FAILED_PRECONDITION if the name is taken elsewhere
 */
function refuseMove(name: string, cluster: string | undefined, search: NameSearch): void {
  const places: (string | undefined)[] = search.inClusters
    .filter(({ details }) => details.id === name)
    .map((job) => job.cluster);
  if (search.isInMesh) places.push(undefined);
  if (places.some((place) => place !== cluster)) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Job ${name} cannot move into or out of a cluster; delete it first`,
    );
  }
}
