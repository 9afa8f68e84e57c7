import type { Collection } from "@pi-controller/document";
import {
  attemptEach,
  errorMessage,
  Reconciler,
  SingleTimer,
  Subscriptions,
  shuffle,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Admission } from "./admission.ts";
import type { JobStore } from "./history/job-store.ts";
import {
  type AcceptedJob,
  digestOf,
  isStanding,
  type SignedJob,
  signedDigestOf,
  supersedes,
  tryParseJob,
  withoutProgram,
} from "./model/definition.ts";
import type { SchedulerContext, TextsPort } from "./ports.ts";
import type { SchedulerRpc } from "./scheduler-rpc.ts";
import { type StandingRecord, standingJobsCollection } from "./standing-collection.ts";

/** Lets a newer record arrive first, and limits the writes that a hostile member can provoke. */
const REPAIR_AFTER_MS = 15_000;
/** A refused record may stay for good, and each check of it can ask other nodes. */
const RETRY = { initialMs: 2_000, maximumMs: 10_000, jitterFraction: 0.2 } as const;
/** Longer texts are kept beside the document. The most jobs that a mesh can have then take a quarter of it. */
const MAX_INLINE_BYTES = 8 * 1024;
/** How many nodes one attempt asks for a text. */
const MAX_ASKED = 4;

export interface StandingJobsComponents
  extends Pick<SchedulerContext, "clock" | "documents" | "logger" | "nodes" | "random"> {
  readonly admission: Admission;
  readonly store: Pick<JobStore, "job" | "standingDigests" | "tryWrite">;
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
  readonly texts?: TextsPort | undefined;
}

/**
 * Spreads schedules and services through the mesh document. The store decides what runs: a record that is removed or replaced
 * by an older one changes nothing there, and is put back.
 */
export class StandingJobs {
  readonly #components: StandingJobsComponents;
  readonly #records: Collection<StandingRecord>;
  readonly #passes: Reconciler;
  readonly #repair: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  /** Signatures that were refused in the last pass, and so have been logged. */
  #refused = new Set<string>();
  /** The digests of the texts whose records are being written. */
  readonly #publishing = new Set<string>();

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
    await this.restore(job);
    this.#components.admission.accept(job);
  }

  /** Adopts one job's record now, without waiting for a pass, which other jobs can hold up. */
  async refresh(id: string): Promise<void> {
    const { admission } = this.#components;
    const record = this.#records.get(id);
    // The passes log a record that is refused, and try it again.
    const job = record && (await this.#verify(record).catch(() => undefined));
    if (job !== undefined && isStanding(job)) admission.accept(job);
  }

  /** A job's record, if it would replace the stored job. It is not verified, so any member may have written it, and may lack its program. */
  pending(id: string): AcceptedJob | undefined {
    const record = this.#records.get(id);
    const job = record && tryParseJob(record);
    if (job?.id !== id || !isStanding(job)) return undefined;
    const stored = this.#components.store.job(id);
    if (stored === undefined) return job;
    return signedDigestOf(job.signed) !== signedDigestOf(stored.signed) && supersedes(job, stored)
      ? job
      : undefined;
  }

  /** The ids of all stored and pending jobs, including deleted ones. */
  ids(): string[] {
    const others = this.#unknownRecords().flatMap((record) => tryParseJob(record) ?? []);
    const stored = this.#components.store.standingDigests().keys();
    return [...new Set([...stored, ...others.filter(isStanding).map(({ id }) => id)])].sort();
  }

  /** Replaces a job's record with this job at once. @throws MeshError as `Collection.put`; file system errors */
  async restore(job: AcceptedJob): Promise<void> {
    const { nodes, texts } = this.#components;
    const { signed, ...definition } = job;
    if (texts === undefined || !isLong(signed)) return this.#records.put(job.id, signed);
    const digest = signedDigestOf(signed);
    this.#publishing.add(digest);
    try {
      await texts.add(digest, signed.text);
      const text = JSON.stringify(withoutProgram(definition));
      await this.#records.put(job.id, { ...signed, text, digest, holder: nodes.self });
    } finally {
      this.#publishing.delete(digest);
    }
  }

  /** The signed text of a schedule or service, if this node has that revision. */
  storedText(id: string, digest: string): string | undefined {
    const { store } = this.#components;
    return store.standingDigests().get(id) === digest ? store.job(id)?.signed.text : undefined;
  }

  async #adoptRecords(): Promise<void> {
    const { admission, logger } = this.#components;
    const refused = new Set<string>();
    for (const record of this.#unknownRecords()) {
      if (this.#passes.isStopped) return;
      try {
        const job = await this.#verify(record);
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
    await this.#keepTexts();
  }

  #unknownRecords(): StandingRecord[] {
    const stored = new Set(this.#components.store.standingDigests().values());
    return this.#records.all().filter((record) => !stored.has(signedDigestOf(record)));
  }

  /** @throws MeshError UNAVAILABLE if no node has given its text; as `Admission.verify` */
  async #verify(record: StandingRecord): Promise<AcceptedJob> {
    const { digest, holder: _holder, ...signed } = record;
    const text = digest === undefined ? signed.text : await this.#fetch(record, digest);
    return this.#components.admission.verify({ ...signed, text });
  }

  async #fetch(record: StandingRecord, digest: string): Promise<string> {
    const { nodes, peers, random, texts } = this.#components;
    const job = tryParseJob(record)?.id;
    if (job === undefined) throw new MeshError("INVALID_ARGUMENT", "The job's record is malformed");
    const own = this.storedText(job, digest) ?? (await texts?.read(digest));
    if (own !== undefined && digestOf(own) === digest) return own;
    // Every node that has accepted the job has its text, so each attempt asks different ones.
    const others = nodes.all().filter((node) => node !== nodes.self && nodes.isAlive(node));
    const asked = shuffle(random, others).toSorted(
      (one, other) => Number(other === record.holder) - Number(one === record.holder),
    );
    for (const node of asked.slice(0, MAX_ASKED)) {
      const text = await peers.tryAsk(node, "jobs.text", { job, digest });
      if (typeof text === "string" && digestOf(text) === digest) return text;
    }
    throw new MeshError("UNAVAILABLE", `No node that is up has sent the text of the job ${job}`);
  }

  /** With these copies, the mesh document can still rebuild a damaged store on a node that is alone. */
  async #keepTexts(): Promise<void> {
    const { store, texts } = this.#components;
    if (texts === undefined) return;
    await texts.removeExcept(
      () => new Set([...this.#publishing, ...this.#records.all().map(({ digest }) => digest)]),
    );
    for (const [id, digest] of [...store.standingDigests()]) {
      const text = this.#records.get(id)?.digest === digest ? this.storedText(id, digest) : undefined;
      if (text !== undefined) await texts.add(digest, text);
    }
  }

  async #restoreRecords(): Promise<void> {
    const { store } = this.#components;
    await attemptEach(this.#outdated(), async (job) => {
      // Writing the earlier records takes long enough for a user to change this job.
      if (store.job(job.id)?.revision === job.revision && this.#isOutdated(job.id)) await this.restore(job);
    });
  }

  #outdated(): AcceptedJob[] {
    const { store } = this.#components;
    return [...store.standingDigests().keys()]
      .filter((id) => this.#isOutdated(id))
      .flatMap((id) => store.job(id) ?? []);
  }

  /** Whether a stored job's record is missing, older, or has a long text in it, as those of earlier releases do. */
  #isOutdated(id: string): boolean {
    const { store, texts } = this.#components;
    const record = this.#records.get(id);
    if (record === undefined) return true;
    if (signedDigestOf(record) === store.standingDigests().get(id))
      return texts !== undefined && record.digest === undefined && isLong(record);
    const [job, published] = [store.job(id), tryParseJob(record)];
    if (job === undefined || published === undefined) return false;
    // An outline cannot break a tie. If it should have won, its holder puts it back.
    return record.digest === undefined ? supersedes(job, published) : job.revision >= published.revision;
  }
}

function isLong({ text }: SignedJob): boolean {
  return Buffer.byteLength(text) > MAX_INLINE_BYTES;
}
