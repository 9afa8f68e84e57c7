import type { Edit } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { attemptEach, Reconciler, Subscriptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Admission } from "../admission.ts";
import { confirmRevision } from "../confirmation.ts";
import type { StandingJob } from "../contract/resource.ts";
import type { JobStore } from "../history/job-store.ts";
import { hasFollowedZone } from "../migrations/standing-jobs.ts";
import { type AcceptedJob, parseJob } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import { hasLostRole, suspensionOf } from "../revocation.ts";
import { headsOf, jobOf, standingJobOf } from "./conversion.ts";
import type { JobResources } from "./kind.ts";
import { Programs, type ProgramsComponents } from "./programs.ts";

/** A revision may wait for long, and each attempt can ask other nodes. */
const RETRY = { initialMs: 2_000, maximumMs: 10_000, jitterFraction: 0.2 } as const;

export interface StandingJobsComponents
  extends ProgramsComponents,
    Pick<SchedulerContext, "clock" | "documents" | "evidence" | "logger" | "now" | "timeZone"> {
  readonly admission: Pick<Admission, "replace">;
  readonly resources: JobResources;
  readonly store: Pick<JobStore, "job" | "tryWrite">;
}

/** Saves schedules and services in the resource store, and hands its winning edits to the scheduler. */
export class StandingJobs {
  readonly programs: Programs;
  readonly #components: StandingJobsComponents;
  readonly #passes: Reconciler;
  readonly #subscriptions = new Subscriptions();
  /** The ids that the next pass looks at. */
  readonly #changed = new Set<string>();

  constructor(components: StandingJobsComponents) {
    this.#components = components;
    this.programs = new Programs(components);
    this.#passes = new Reconciler(components, {
      pass: () => this.#followChanges(),
      failureMessage: "Could not synchronize schedules and services",
      retry: RETRY,
    });
  }

  /** Does not wait for the first pass, which may need answers from nodes that are starting too. */
  start(): void {
    const { resources } = this.#components;
    const follow = (ids: readonly string[]): void => {
      for (const id of ids) this.#changed.add(id);
      this.#passes.trigger();
    };
    this.#subscriptions.add(resources.observe((id) => id !== undefined && follow([id])));
    follow(resources.log.ids());
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    await this.#passes.settled();
  }

  /** For entity tags. */
  revisionOf(name: string): string {
    return this.#components.resources.revisionOf(name);
  }

  /** See `ResourceStore.isContested`. */
  isContested(name: string): boolean {
    return this.#components.resources.isContested(name);
  }

  /** Whether a job has a newer deletion that this node cannot verify. Other nodes may have accepted it. */
  mayBeDeleted(name: string): boolean {
    const unverified = this.#components.resources.log.unverified();
    return unverified.some((edit) => edit.name === name && edit.content === null);
  }

  /** Whether a job is a schedule that follows the mesh's time zone. */
  followsZone(name: string): boolean {
    const job = this.#components.resources.find(name)?.spec;
    if (job?.spec.schedule === undefined) return false;
    return job.followsZone ?? hasFollowedZone(this.#components, name, job.spec.schedule.timeZone);
  }

  /** Whether a schedule follows the mesh's zone, and is in it now. A restore then has to name no zone. */
  isInMeshZone(name: string): boolean {
    const { store, timeZone } = this.#components;
    return store.job(name)?.spec.schedule?.timeZone === (timeZone() ?? "UTC") && this.followsZone(name);
  }

  /** The winning revisions, and those that a user may still restore from a conflict. */
  revisionsInUse(): StandingJob[] {
    return this.#contents().map((job) => this.programs.filled(job));
  }

  /** @param job undefined to delete it @throws MeshError as `ResourceStore.put`; file system errors */
  async save(name: string, job: StandingJob | undefined, call: CallContext): Promise<AcceptedJob> {
    const { resources, store } = this.#components;
    const put = (content: StandingJob | undefined) => resources.put(name, content, call, {});
    const isReal = call.isDryRun !== true;
    // The edit cannot be taken back, so a full disk has to refuse the change before it is published.
    if (isReal) store.tryWrite();
    const [edit] = await (isReal && job !== undefined ? this.programs.setAside(job, put) : put(job));
    return this.#take(edit as Edit);
  }

  /** Saves a changed copy of a stored job. @throws MeshError FAILED_PRECONDITION if that would undo a later edit; as `save` */
  async revise(job: AcceptedJob, call: CallContext): Promise<AcceptedJob> {
    const { id, revision, state } = job;
    // The caller's entity tag belongs to another request.
    const step = { ...call, ifMatch: undefined, tell: () => {} };
    if (state === "deleted") return this.save(id, undefined, step);
    if ((this.#winnerOf(id)?.version ?? 0) > revision)
      throw new MeshError("FAILED_PRECONDITION", `The job ${id} has just been changed. Try again`);
    const changed = {
      ...standingJobOf(job),
      correlationId: call.correlationId,
      followsZone: this.followsZone(id),
    };
    return this.save(id, changed, { ...step, ifMatch: [this.revisionOf(id)] });
  }

  /** Whether a node that has not seen this job yet would still accept its signature, and run it with its role. */
  async isSignatureValid(job: AcceptedJob): Promise<boolean> {
    const winner = this.#winnerOf(job.id);
    if (winner === undefined || (await this.#components.resources.log.problemOf(winner)) !== undefined)
      return false;
    return suspensionOf(this.#components, job) === undefined && !hasLostRole(this.#components, job);
  }

  /** Takes on one job's latest revision now, without waiting for a pass, which other jobs can hold up. */
  async refresh(name: string): Promise<void> {
    await this.#components.resources.log.adopt();
    // The passes log a failure, and try again.
    await this.#follow(this.#winnerOf(name)).catch(() => undefined);
  }

  /**
   * Takes on a revision that another node has sent, perhaps ahead of the mesh document. Only its edit is believed.
   *
   * @returns this node's own copy, which may be newer
   * @throws MeshError FAILED_PRECONDITION if this node cannot take it on
   */
  async receive({ id, revision, signed }: AcceptedJob): Promise<AcceptedJob> {
    const { resources, store } = this.#components;
    const edit = resources.log.decode({ text: signed.edit, signature: signed.signature });
    if (edit !== undefined) await resources.log.receive([edit]);
    await this.refresh(id);
    const job = store.job(id);
    if (job !== undefined && job.revision >= revision) return job;
    throw new MeshError("FAILED_PRECONDITION", `The node has not accepted this revision of ${id}`);
  }

  async #followChanges(): Promise<void> {
    const { resources } = this.#components;
    const ids = [...this.#changed];
    this.#changed.clear();
    await attemptEach(ids, async (id) => {
      if (this.#passes.isStopped) return;
      try {
        const heads = headsOf(resources, id);
        await this.#follow(heads[0]);
        for (const head of heads) await this.#contentOf(head);
      } catch (error) {
        this.#changed.add(id);
        throw error;
      }
    }).finally(() => this.programs.keepOnly(() => this.#contents()));
  }

  async #follow(winner: Edit | undefined): Promise<void> {
    if (winner !== undefined && !this.#isStored(winner)) await this.#take(winner);
  }

  /** The stored revision keeps running until this has succeeded. */
  async #take(edit: Edit): Promise<AcceptedJob> {
    const { admission, store } = this.#components;
    const job = parseJob(jobOf(edit, await this.#contentOf(edit)).signed);
    const { state, template } = store.job(job.id) ?? {};
    if (job.state === "active" && (state !== "active" || template !== undefined))
      await confirmRevision(this.#components, job);
    if (this.#winnerOf(job.id)?.digest === edit.digest && !this.#isStored(edit)) admission.replace(job);
    return job;
  }

  /** @returns the job with its program; undefined for a deletion */
  async #contentOf(edit: Edit): Promise<StandingJob | undefined> {
    if (edit.content === null) return undefined;
    const job = this.#components.resources.specWith(edit);
    if (job === undefined)
      throw new MeshError("INVALID_ARGUMENT", `The job ${edit.name} needs a newer version`);
    await this.programs.obtain(job, edit.node);
    return this.programs.filled(job);
  }

  #isStored({ content, name, record, signature, version }: Edit): boolean {
    const stored = this.#components.store.job(name);
    // A user's job replaces a template's service of its name, but the deletion of such a job leaves the service alone.
    if (stored?.template !== undefined) return content === null;
    if (stored === undefined || stored.revision !== version) return (stored?.revision ?? 0) > version;
    return (
      stored.signed.signature === signature &&
      stored.signed.edit === ("text" in record ? record.text : undefined)
    );
  }

  #winnerOf(name: string): Edit | undefined {
    const { resources } = this.#components;
    return resources.latestOf(resources.idOf(name) ?? name);
  }

  #contents(): StandingJob[] {
    const { resources } = this.#components;
    const heads = resources.log.ids().flatMap((id) => headsOf(resources, id));
    return heads.flatMap((edit) => resources.specWith(edit) ?? []);
  }
}
