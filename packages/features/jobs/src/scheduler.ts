import type { MetricFamily } from "@pi-controller/feature/metrics";
import type { Problem } from "@pi-controller/feature/problems";
import type { IncomingRequest } from "@pi-controller/mesh";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { Admission } from "./admission.ts";
import { JobControls } from "./api/controls.ts";
import { Followers } from "./api/followers.ts";
import { LocalHistory } from "./api/local-history.ts";
import type { JobsApi } from "./api/procedures.ts";
import { Queries } from "./api/queries.ts";
import { audienceOf, Submissions } from "./api/submissions.ts";
import { hasRunEnded } from "./contract/views.ts";
import { Custodian } from "./custody/custodian.ts";
import { Homes, type HomesComponents } from "./directories/homes.ts";
import { CapacityTracker } from "./execution/capacity.ts";
import { Executor } from "./execution/executor.ts";
import { removeOrphans } from "./execution/orphans.ts";
import { OverlapGuard } from "./execution/overlap-guard.ts";
import { StartupCheck, type StartupCheckComponents } from "./execution/startup-check.ts";
import { type Duty, JobStore } from "./history/job-store.ts";
import { Journal } from "./history/journal.ts";
import { makeDurable } from "./history/make-durable.ts";
import { Retention } from "./history/retention.ts";
import { type DatabaseSource, Sql } from "./history/sql.ts";
import { Members } from "./members.ts";
import type { Method, Status } from "./messages.ts";
import { collectJobMetrics } from "./metrics.ts";
import { importStoredJobs } from "./migrations/standing-jobs.ts";
import { type AcceptedJob, isStanding } from "./model/definition.ts";
import { parseNote } from "./model/progress.ts";
import type { OldCopyWatch } from "./old-copy.ts";
import type {
  AttachmentsPort,
  DirectoriesPort,
  LocksPort,
  NameCheck,
  PinsPort,
  SchedulerContext,
  TemplateGrants,
  TextsPort,
} from "./ports.ts";
import { standingProblems } from "./problems/standing-problems.ts";
import { RevocationWatch } from "./revocation.ts";
import { JobRoles } from "./roles/job-roles.ts";
import { ReplacedJobs } from "./roles/replaced-jobs.ts";
import type { Runner } from "./runner/runner.ts";
import { type Handlers, SchedulerRpc } from "./scheduler-rpc.ts";
import type { StandingSecrets } from "./secrets/messages.ts";
import { SensorCommands } from "./sensors/sensor-commands.ts";
import type { JobResources } from "./standing/kind.ts";
import { StandingJobs } from "./standing/standing-jobs.ts";

export interface SchedulerPorts {
  readonly database: DatabaseSource;
  /** When this node last lost its database. It may have run anything from before then. */
  readonly historyLostAtMs?: number | undefined;
  readonly oldCopy: Pick<OldCopyWatch, "forgottenUntilMs">;
  readonly locks: LocksPort;
  readonly resources: JobResources;
  readonly runner: Runner;
  /** Without it, jobs cannot have secrets or input files. */
  readonly attachments?: AttachmentsPort | undefined;
  /** Without it, long programs are kept only in the job database. */
  readonly texts?: TextsPort | undefined;
  readonly pins?: PinsPort | undefined;
  /** Without it, jobs keep no files between their runs. */
  readonly directories?: DirectoriesPort | undefined;
  readonly unrestoredDirectories?: HomesComponents["unrestoredDirectories"];
  readonly requireNotInCluster?: NameCheck | undefined;
  readonly templateGrants?: TemplateGrants | undefined;
  readonly catchUpOnTemplate?: StartupCheckComponents["catchUpOnTemplate"];
  /** Where runs reach this node's API. Without it, jobs cannot have a role. */
  readonly apiUrl?: (() => string) | undefined;
}

/** One node's part in running jobs. It takes only ports, so it also runs in the simulation. */
export class Scheduler implements Service {
  readonly name = "job scheduler";
  readonly api: JobsApi;
  readonly roles: JobRoles;
  readonly sensorCommands: SensorCommands;
  readonly standing: StandingJobs;
  readonly #context: SchedulerContext & SchedulerPorts;
  readonly #sql: Sql;
  readonly #store: JobStore;
  readonly #peers: SchedulerRpc;
  readonly #journal: Journal;
  readonly #retention: Retention;
  readonly #executor: Executor;
  readonly #custodian: Custodian;
  readonly #revocations: RevocationWatch;
  readonly #subscriptions = new Subscriptions();
  readonly #stopping = new AbortController();

  constructor(context: SchedulerContext, ports: SchedulerPorts) {
    this.#context = { ...context, ...ports };
    const sql = new Sql(ports.database);
    const store = new JobStore(sql);
    const members = new Members(context);
    const peers = new SchedulerRpc(context, () => handlers);
    const replaced = new ReplacedJobs(context.clock);
    const homes = new Homes({ ...this.#context, store });
    const base = { ...this.#context, homes, members, peers, replaced, sql, store };
    const retention = new Retention(base);
    const journal = new Journal({ ...base, retention });
    const admission = new Admission({ ...base, onAccepted: (job, duties) => this.#attend(job, duties) });
    const standing = new StandingJobs({ ...base, admission });
    const parts = { ...base, admission, capacity: new CapacityTracker(base), journal, retention, standing };
    this.standing = standing;
    this.#sql = sql;
    this.#store = store;
    this.#peers = peers;
    this.#journal = journal;
    this.#retention = retention;
    const startupCheck = new StartupCheck(parts);
    const overlap = new OverlapGuard(parts);
    this.#executor = new Executor({
      ...parts,
      overlap,
      startupCheck,
      onRoom: () => this.#custodian.offerWaitingJobs(),
    });
    this.#custodian = new Custodian(parts);
    this.#revocations = new RevocationWatch(parts);
    this.roles = new JobRoles({ ...parts, lockHolder: (name) => this.lockHolder(name) });
    this.sensorCommands = new SensorCommands(parts);
    const handlers = this.#handlers(admission, overlap);

    const submissions = new Submissions({
      ...parts,
      custodian: this.#custodian,
      stopping: this.#stopping.signal,
    });
    const queries = new Queries({ ...parts, submissions });
    const history = new LocalHistory(parts);
    this.api = {
      capacity: parts.capacity,
      controls: new JobControls({ ...parts, history, queries, submissions }),
      executor: this.#executor,
      followers: new Followers({ ...parts, queries }),
      history,
      queries,
      submissions,
    };
  }

  async start(): Promise<void> {
    const { database, historyLostAtMs, membership, resources } = this.#context;
    const wakeAll = (): void => {
      this.#executor.wakeAll();
      this.#custodian.wakeAll();
    };
    if (historyLostAtMs !== undefined) await removeOrphans({ ...this.#context, store: this.#store });
    importStoredJobs(this.#sql, resources.log);
    this.#subscriptions.add(membership.observe(wakeAll));
    this.#executor.start();
    this.#custodian.start();
    this.standing.start();
    if (this.#store.standingJobs().length > 0) this.#revocations.ensure();
    if (database.exists()) this.#retention.pruneSoon();
  }

  /** Runs keep going. */
  async stop(): Promise<void> {
    this.#stopping.abort(new MeshError("UNAVAILABLE", "This node is shutting down"));
    this.#subscriptions.end();
    this.api.followers.stop();
    this.#revocations.stop();
    await Promise.all([this.standing.stop(), this.#custodian.stop(), this.#executor.stop()]);
    this.#journal.stop();
    await this.#retention.stop();
  }

  /** Answers another node's request. */
  answer(method: Method, request: IncomingRequest): Promise<Uint8Array> {
    return this.#peers.answer(method, request);
  }

  /** The schedules and services that users have saved, and not deleted. */
  standingJobs(): AcceptedJob[] {
    return this.#store.standingJobs().filter(({ template }) => template === undefined);
  }

  standingSecrets(): StandingSecrets[] {
    return this.standingJobs().flatMap((job) =>
      job.secrets === undefined ? [] : [{ binding: job.secrets, audience: audienceOf(job) }],
    );
  }

  /** Whether a job that may still run, or be restored, names this hash, as an input file or as the digest of its secrets. */
  needs(sha256: string): boolean {
    const jobs = [
      ...this.standingJobs(),
      ...this.standing.revisionsInUse(),
      ...this.#store.jobsWithDuty("execution"),
      ...this.#store.jobsWithDuty("custody"),
    ];
    return jobs.some(
      ({ secrets, spec }) => secrets?.digest === sha256 || spec.inputs.some((file) => file.sha256 === sha256),
    );
  }

  /** The node that may run a job now, by the name of the job's lock. Nobody may run a one-off job that has finished. */
  async lockHolder(name: string): Promise<NodeId | undefined> {
    const { holder, note } = await this.#context.locks.inspect(name);
    return isFinal(note) ? undefined : holder;
  }

  /** Whether the one-off job that has this lock has finished. @throws MeshError UNAVAILABLE without a majority of voters */
  async hasFinished(lock: string): Promise<boolean> {
    return isFinal((await this.#context.locks.inspect(lock)).note);
  }

  problems(): Problem[] {
    return standingProblems({ ...this.#context, members: new Members(this.#context), store: this.#store });
  }

  metrics(): MetricFamily[] {
    const { self } = this.#context.nodes;
    return collectJobMetrics({
      endedRuns: this.#journal.endedRuns,
      openRuns: this.#store.jobsWithDuty("execution").flatMap(({ id }) => this.#store.openRuns(id, self)),
      standingJobs: this.#store.standingJobs(),
      unplacedJobs: this.#custodian.unplacedJobs,
    });
  }

  #attend(job: AcceptedJob, duties: readonly Duty[]): void {
    const { id, state } = job;
    if (isStanding(job)) this.#context.attachments?.secrets.update?.();
    if (isStanding(job)) this.#revocations.ensure();
    else if (state === "active" && duties.includes("execution")) this.#context.runner.warmUp();
    if (duties.includes("execution")) this.#executor.attend(id);
    else this.#executor.wake(id);
    if (duties.includes("custody")) this.#custodian.attend(id);
    else this.#custodian.wake(id);
    // The triggered runs of a schedule end with it.
    if (state === "deleted" && isStanding(job)) this.#executor.wakeAll();
    if (state === "deleted") this.#retention.pruneNow();
    else this.#retention.pruneSoon();
  }

  /** Waits for the disk if a run has ended, because its result can end the custody of the job. */
  async #durableStatus(id: string): Promise<Status> {
    const status = this.#executor.status(id);
    if (status.runs.some(hasRunEnded)) await this.#store.synced(id);
    return status;
  }

  #handlers(admission: Admission, overlap: OverlapGuard): Handlers {
    const { clock, nodes } = this.#context;
    const { self } = nodes;
    const confirm = async (job: AcceptedJob): Promise<Status> => {
      await makeDurable({ clock, nodes, store: this.#store }, job);
      return this.#durableStatus(job.id);
    };
    return {
      "jobs.deliver": async (signed) => {
        const job = await admission.verify(signed);
        const isForHere =
          job.state !== "active" || job.targets.includes(self) || job.custodians.includes(self);
        if (!isForHere) throw new MeshError("PERMISSION_DENIED", "The job is not assigned to this node");
        admission.accept(job);
        return confirm(job);
      },
      "jobs.start": async (signed) => {
        const job = await this.#executor.startIfRoom(signed);
        return job === undefined ? null : confirm(job);
      },
      "jobs.offer": (signed) => this.#executor.offer(signed),
      "jobs.status": async ({ job }, from) => ({
        ...(await this.#durableStatus(job)),
        witnessed: this.#store.witnessed(job, from),
      }),
      "jobs.signed-job": ({ evidence }, from) => this.roles.signedJobFor(evidence, from),
      "jobs.text": ({ digest }) => this.standing.programs.textOf(digest) ?? null,
      "jobs.claim": (request, from) => overlap.answer(request, from),
      "jobs.report": (report, from) => {
        this.#custodian.receive(report, from);
        this.#executor.wake(report.job);
        return null;
      },
    };
  }
}

/** Whether a lock's note has the result of a one-off job. */
function isFinal(note: string | null | undefined): boolean {
  const { latest } = parseNote(note);
  return latest?.slot === 0 && latest.phase === "done";
}
