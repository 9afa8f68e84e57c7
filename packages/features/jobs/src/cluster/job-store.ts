import { type KubeApi, unlessConflict, unlessNotFound } from "@pi-controller/kube";
import { createInNamespace } from "@pi-controller/kube/create-in-namespace";
import type { CronJob, KubeJob, KubeList, KubePod, Secret } from "@pi-controller/kube/objects";
import { MeshError, ulidSchema } from "@pi-controller/schema";
import { MAX_CLUSTER_SCHEDULES, type Schedule, type SecretValues } from "../contract/index.ts";
import {
  CANCELLED_ANNOTATION,
  CRON_JOBS_PATH,
  ID_LABEL,
  isOwnedBy,
  isPausedAfterTheft,
  JOBS_PATH,
  NAME_LABEL,
  NAMESPACE,
  objectNameOf,
  outcomeOf,
  PODS_PATH,
  SECRETS_PATH,
  type StoredJob,
  type Submission,
  submissionOf,
  THEFT_ANNOTATION,
} from "./kube-objects.ts";
import { type LogPage, type LogPosition, logPageOf, logQuery } from "./log-pages.ts";
import { cronJobManifest, jobManifest, secretManifest } from "./manifests.ts";

/** Listing reads all objects, so these bound its cost. */
export const MAX_ACTIVE_JOBS = 100;
export const MAX_ENDED_JOBS = 100;

/** Reads and changes our jobs in one cluster. Every change is safe to repeat. Methods throw KubeError. */
export class JobStore {
  readonly #kube: KubeApi;

  constructor(kube: KubeApi) {
    this.#kube = kube;
  }

  /** Schedules first, then one-off jobs from the newest. */
  async list(labelSelector = ID_LABEL): Promise<StoredJob[]> {
    const [cronJobs, jobs] = await Promise.all([
      this.#items<CronJob>(CRON_JOBS_PATH, labelSelector),
      this.#items<KubeJob>(JOBS_PATH, labelSelector),
    ]);
    // Pods are read last, so that those of an ended Job have ended too.
    const pods = jobs.length === 0 ? [] : await this.#items<KubePod>(PODS_PATH, labelSelector);
    const stored = (cronJob: CronJob | undefined, own: readonly KubeJob[], submission?: Submission) =>
      submission === undefined
        ? []
        : [
            {
              submission,
              cronJob,
              jobs: own,
              pods: pods.filter((pod) => own.some((job) => isOwnedBy(pod, job))),
            },
          ];
    const jobsOf = (cronJob: CronJob) =>
      jobs.filter(
        (job) => isOwnedBy(job, cronJob) || submissionOf(job.metadata)?.copyOf === cronJob.metadata.name,
      );
    return [
      ...cronJobs.flatMap((cronJob) => stored(cronJob, jobsOf(cronJob), submissionOf(cronJob.metadata))),
      // Kubernetes sorts by name, and the names of one-off jobs are ULIDs.
      ...jobs.toReversed().flatMap((job) => stored(undefined, [job], submissionOf(job.metadata))),
    ];
  }

  /** Finds a job by its id, or else the newest one-off job with that name. */
  async find(id: string): Promise<StoredJob | undefined> {
    // Our ids may end in a hyphen, which is a syntax error in a selector.
    if (id.endsWith("-")) return undefined;
    // A schedule's id is its name, which its triggered Jobs have too.
    const label = ulidSchema.safeParse(id).success ? ID_LABEL : NAME_LABEL;
    return (await this.list(`${label}=${id}`))[0];
  }

  /** Creates a Job, or creates or replaces a CronJob. @throws MeshError RESOURCE_EXHAUSTED */
  async submit(submission: Submission, secrets: SecretValues): Promise<void> {
    const { schedule } = submission.spec;
    const owner = await (schedule === undefined
      ? this.#createJob(submission)
      : this.#putCronJob(submission, schedule));
    // The Secret comes second, so that it never exists without an owner. A pod that is faster waits for it.
    if (schedule !== undefined) await this.#kube.delete(`${SECRETS_PATH}/${objectNameOf(submission)}`);
    if (submission.secretNames.length === 0) return;
    await this.#kube
      .create(SECRETS_PATH, secretManifest(submission, secrets, owner.metadata.uid))
      .catch(unlessConflict);
  }

  async secretsOf({ submission }: StoredJob): Promise<SecretValues> {
    if (submission.secretNames.length === 0) return {};
    const path = `${SECRETS_PATH}/${objectNameOf(submission)}`;
    const { data = {} } = await this.#kube.get<Secret>(path);
    const decoded = Object.entries(data).map(([name, value]) => [
      name,
      Buffer.from(value, "base64").toString(),
    ]);
    return Object.fromEntries(decoded);
  }

  /** Stops the active Jobs. */
  async cancel({ jobs, pods }: StoredJob): Promise<void> {
    const active = jobs.filter((job) => outcomeOf(job) === undefined);
    const metadata = { annotations: { [CANCELLED_ANNOTATION]: "true" } };
    const expire = { activeDeadlineSeconds: 1 };
    for (const job of active) {
      const running = pods.filter((pod) => isOwnedBy(pod, job) && pod.status.phase === "Running");
      // An expired Job deletes its pods, and their logs with them. A pod that expires by itself stays.
      const spec = running.length === 0 ? expire : { backoffLimit: 0 };
      await this.#merge(`${JOBS_PATH}/${job.metadata.name}`, { metadata, spec });
      for (const pod of running)
        await this.#merge(`${PODS_PATH}/${pod.metadata.name}`, { metadata, spec: expire });
    }
  }

  async pause({ metadata }: CronJob): Promise<void> {
    await this.#merge(`${CRON_JOBS_PATH}/${metadata.name}`, { spec: { suspend: true } });
  }

  /** @param now runs that were due before this timestamp are not made up for */
  async resume(cronJob: CronJob, now: string): Promise<void> {
    const { metadata, spec } = cronJob;
    if (isPausedAfterTheft(cronJob)) await this.noteTheft(cronJob, "resumed");
    if (spec.suspend !== true) return;
    await this.#merge(`${CRON_JOBS_PATH}/${metadata.name}/status`, { status: { lastScheduleTime: now } });
    await this.#merge(`${CRON_JOBS_PATH}/${metadata.name}`, { spec: { suspend: false } });
  }

  async noteTheft({ metadata }: CronJob, state: "paused" | "resumed"): Promise<void> {
    const annotations = { [THEFT_ANNOTATION]: state };
    await this.#merge(`${CRON_JOBS_PATH}/${metadata.name}`, { metadata: { annotations } });
  }

  /** Kubernetes then stops and deletes its pods, and deletes its Secret. */
  async delete({ jobs, submission }: StoredJob): Promise<void> {
    for (const { metadata } of jobs.filter((job) => submissionOf(job.metadata)?.copyOf === submission.id))
      await this.#deleteWithChildren(`${JOBS_PATH}/${metadata.name}`);
    const collection = submission.spec.schedule === undefined ? JOBS_PATH : CRON_JOBS_PATH;
    await this.#deleteWithChildren(`${collection}/${objectNameOf(submission)}`);
  }

  /** @returns undefined if the pod is gone */
  async readLog(job: StoredJob, pod: string, position: LogPosition): Promise<LogPage | undefined> {
    const log = await this.#kube
      .get<string>(`${PODS_PATH}/${pod}/log?${logQuery(position)}`)
      .catch(unlessNotFound);
    return log === undefined ? undefined : logPageOf(log, position, Object.values(await this.secretsOf(job)));
  }

  async #createJob(submission: Submission): Promise<KubeJob> {
    const all = await this.#items<KubeJob>(JOBS_PATH, ID_LABEL);
    const oneOff = all.filter(({ metadata }) => metadata.ownerReferences === undefined);
    const existing = oneOff.find(({ metadata }) => metadata.name === objectNameOf(submission));
    if (existing !== undefined) return existing;
    const ended = oneOff.filter((job) => outcomeOf(job) !== undefined);
    if (oneOff.length - ended.length >= MAX_ACTIVE_JOBS) throw tooMany(`${MAX_ACTIVE_JOBS} unfinished jobs`);
    for (const { metadata } of ended.slice(0, -MAX_ENDED_JOBS)) {
      await this.#deleteWithChildren(`${JOBS_PATH}/${metadata.name}`);
    }
    return createInNamespace(this.#kube, NAMESPACE, { path: JOBS_PATH, object: jobManifest(submission) });
  }

  async #putCronJob(submission: Submission, schedule: Schedule): Promise<CronJob> {
    const object = cronJobManifest(submission, schedule);
    const all = await this.#items<CronJob>(CRON_JOBS_PATH, ID_LABEL);
    if (all.some(({ metadata }) => metadata.name === submission.id)) {
      return this.#kube.replace(`${CRON_JOBS_PATH}/${submission.id}`, object);
    }
    requireRoomForSchedule(all.length);
    return createInNamespace(this.#kube, NAMESPACE, { path: CRON_JOBS_PATH, object });
  }

  async #items<T>(path: string, labelSelector: string): Promise<readonly T[]> {
    const query = new URLSearchParams({ labelSelector }).toString();
    return (await this.#kube.get<KubeList<T>>(`${path}?${query}`)).items;
  }

  async #merge(path: string, change: object): Promise<void> {
    await this.#kube.merge(path, change).catch(unlessNotFound);
  }

  #deleteWithChildren(path: string): Promise<void> {
    return this.#kube.delete(path, { propagationPolicy: "Background" });
  }
}

/** @param others how many other schedules the cluster has @throws MeshError RESOURCE_EXHAUSTED */
export function requireRoomForSchedule(others: number): void {
  if (others >= MAX_CLUSTER_SCHEDULES) throw tooMany(`${MAX_CLUSTER_SCHEDULES} schedules`);
}

function tooMany(limit: string): MeshError {
  return new MeshError("RESOURCE_EXHAUSTED", `A cluster can have at most ${limit}`);
}
