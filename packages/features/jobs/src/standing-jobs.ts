import type { Collection } from "@pi-controller/document";
import { attemptEach, errorMessage, Reconciler, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { Admission } from "./admission.ts";
import type { JobStore } from "./history/job-store.ts";
import { type AcceptedJob, isStanding, type SignedJob, supersedes, tryParseJob } from "./model/definition.ts";
import type { SchedulerContext } from "./ports.ts";
import { standingJobsCollection } from "./standing-collection.ts";

/** Lets a newer record arrive first, and limits the writes that a hostile member can provoke. */
const REPAIR_AFTER_MS = 15_000;
/** A refused record may stay for good, and each check of it can ask other nodes. */
const RETRY = { initialMs: 2_000, maximumMs: 10_000, jitterFraction: 0.2 } as const;

export interface StandingJobsComponents
  extends Pick<SchedulerContext, "clock" | "documents" | "logger" | "random"> {
  readonly admission: Admission;
  readonly store: Pick<JobStore, "job" | "standingTexts" | "tryWrite">;
}

/**
 * Spreads schedules and services through the mesh document. The store decides what runs: a record that is removed or replaced
 * by an older one changes nothing there, and is put back.
 */
export class StandingJobs {
  readonly #components: StandingJobsComponents;
  readonly #records: Collection<SignedJob>;
  readonly #passes: Reconciler;
  readonly #repair: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  /** Signatures that were refused in the last pass, and so have been logged. */
  #refused = new Set<string>();

  constructor(components: StandingJobsComponents) {
    const { clock, documents, logger } = components;
    const warn = (error: unknown): void =>
      logger.warn({ error }, "Could not restore the records of schedules and services");
    this.#components = components;
    this.#records = documents.mesh.collection(standingJobsCollection);
    this.#passes = new Reconciler(components, {
      pass: () => this.#adoptRecords(),
      failureMessage: "Could not synchronize schedules and services",
      retry: RETRY,
    });
    this.#repair = new SingleTimer(clock, () => void this.#restoreRecords().catch(warn));
  }

  /** Does not wait for the first pass, which may need answers from nodes that are starting too. */
  start(): void {
    this.#subscriptions.add(this.#records.observe(() => this.#passes.trigger()));
    this.#passes.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    await this.#passes.settled();
    this.#repair.cancel();
  }

  /** @param job verified. @throws MeshError as `Collection.put` */
  async publish(job: AcceptedJob): Promise<void> {
    // The record cannot be taken back, so a full disk has to refuse the change before it is published.
    this.#components.store.tryWrite();
    await this.#records.put(job.id, job.signed);
    this.#components.admission.accept(job);
  }

  /** Adopts one job's record now, without waiting for a pass, which other jobs can hold up. */
  async refresh(id: string): Promise<void> {
    const { admission } = this.#components;
    const record = this.#records.get(id);
    // The passes log a record that is refused, and try it again.
    const job = record && (await admission.verify(record).catch(() => undefined));
    if (job !== undefined && isStanding(job)) admission.accept(job);
  }

  /** A job's record, if it would replace the stored job. It is not verified, so any member may have written it. */
  pending(id: string): AcceptedJob | undefined {
    const record = this.#records.get(id);
    const job = record && tryParseJob(record);
    if (job?.id !== id || !isStanding(job)) return undefined;
    const stored = this.#components.store.job(id);
    return stored === undefined || supersedes(job, stored) ? job : undefined;
  }

  /** The ids of all stored and pending jobs, including deleted ones. */
  ids(): string[] {
    const stored = this.#components.store.standingTexts();
    const texts = new Set(stored.map(({ text }) => text));
    const others = this.#records
      .all()
      .flatMap((record) => (texts.has(record.text) ? [] : (tryParseJob(record) ?? [])));
    return [...new Set([...stored, ...others.filter(isStanding)].map(({ id }) => id))].sort();
  }

  /** Replaces a job's record with the stored job at once. @throws MeshError as `Collection.put` */
  restore({ id, signed }: AcceptedJob): Promise<void> {
    return this.#records.put(id, signed);
  }

  async #adoptRecords(): Promise<void> {
    const { admission, logger, store } = this.#components;
    const stored = new Set(store.standingTexts().map(({ text }) => text));
    const refused = new Set<string>();
    for (const record of this.#records.all().filter(({ text }) => !stored.has(text))) {
      if (this.#passes.isStopped) return;
      try {
        const job = await admission.verify(record);
        if (isStanding(job)) admission.accept(job);
      } catch (error) {
        refused.add(record.signature);
        if (!this.#refused.has(record.signature))
          logger.warn({ reason: errorMessage(error) }, "Ignoring a job that failed verification");
      }
    }
    this.#refused = refused;
    // The signer's account may not have arrived yet, and other nodes may answer next time.
    if (refused.size > 0) this.#passes.retryLater();
    if (this.#outdated().length > 0) this.#repair.ensure(REPAIR_AFTER_MS);
  }

  async #restoreRecords(): Promise<void> {
    await attemptEach(this.#outdated(), (job) => this.restore(job));
  }

  /** The stored jobs whose record is missing or older. */
  #outdated(): AcceptedJob[] {
    const { store } = this.#components;
    const differing = store.standingTexts().filter(({ id, text }) => this.#records.get(id)?.text !== text);
    return differing
      .flatMap(({ id }) => store.job(id) ?? [])
      .filter((job) => {
        const record = this.#records.get(job.id);
        if (record === undefined) return true;
        const published = tryParseJob(record);
        return published !== undefined && supersedes(job, published);
      });
  }
}
