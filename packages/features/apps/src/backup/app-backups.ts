import { createHmac, randomBytes } from "node:crypto";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import type { PeerInput, PeerOutput } from "@pi-controller/mesh";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeIdSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type Bundle, bundleDigest, bundleSchema, type Pins, pinsSchema } from "../bundle.ts";
import type { AppsContext } from "../context.ts";
import { type AppRecord, appRecordSchema, MAX_LISTED_BACKUPS, repositoryReportSchema } from "../records.ts";
import type { AppTask } from "../root/inputs.ts";
import type { SavedApp } from "../root/snapshot-contents.ts";
import type { BackupResult } from "../root/snapshots.ts";
import type { TaskResult } from "../root/task-runner.ts";
import { type Transfers, tokenSchema } from "../transfer/transfers.ts";
import { isUnwritable } from "../unwritable.ts";
import { isTrialDue } from "./due.ts";
import { type closeMethod, type Loan, type openMethod, standbyRepositoryId } from "./methods.ts";
import { usingRepository } from "./using-repository.ts";

/** An instance's repository. It is a secret, and follows the data to other nodes. */
export const ownRepositorySchema = z.object({
  id: ulidSchema,
  keeper: nodeIdSchema,
  target: repositoryReportSchema.shape.target,
  password: tokenSchema,
  /** The last backup, and the version of the app's record at that time. */
  last: z.object({ atMs: z.number(), version: z.int() }).optional(),
  /** When backups that still exist passed a trial restore, by their ids. */
  trials: z.record(z.string(), timestampSchema),
});
export type OwnRepository = z.infer<typeof ownRepositorySchema>;

export const repositoriesFormat: StateFormat<OwnRepository, StateMap<OwnRepository>> = stateMap(
  ownRepositorySchema,
);

export interface AppBackupsComponents extends Pick<AppsContext, "state"> {
  readonly self: NodeId;
  readonly now: () => number;
  readonly newId: () => string;
  readonly transfers: Pick<Transfers, "reach">;
  /** See `keeperClient`. */
  readonly keepers: {
    open(keeper: NodeId, input: PeerInput<typeof openMethod>): Promise<PeerOutput<typeof openMethod>>;
    close(keeper: NodeId, input: PeerInput<typeof closeMethod>): Promise<PeerOutput<typeof closeMethod>>;
  };
  /** See `policyInEffect`. By default, the record's own policy. */
  readonly policyOf?: (record: AppRecord) => AppRecord["backup"];
  /** Whether a node is still in the mesh. */
  readonly isMember?: (node: NodeId) => boolean;
  /** See `BackupsPort.standbyFor`. */
  readonly standbyFor?: (target: string, keeper: NodeId) => NodeId | undefined;
  /** Runs a root task under a new id until it ends, and cancels it if the signal aborts. */
  readonly runTask: <Task extends AppTask>(
    task: Task,
    signal: AbortSignal,
  ) => Promise<TaskResult<Task["kind"]>>;
  /** The bundle of the record's revision, and the images that it runs. */
  readonly bundleOf: (record: AppRecord) => Promise<Bundle & { readonly pins?: Pins }>;
  /** The signed record to save, if this node runs another revision than the newest record names. */
  readonly signedRecordOf?: (record: AppRecord) => AppRecord;
  /** Called with each new backup. Never rejects. */
  readonly onSaved?: (record: AppRecord, result: BackupResult) => Promise<void>;
  /** Called after each backup that was not cancelled. @param problem null on success; it may contain secrets */
  readonly onOutcome: (app: string, problem: string | null) => void;
}

export interface RestoreRequest {
  readonly app: string;
  readonly keeper: NodeId;
  readonly loan: Loan;
  /** Undefined for the newest. */
  readonly snapshot: string | undefined;
  /** The id that the restored data gets. */
  readonly kept: string;
  /** Leaves out absolute paths and external volumes whose disk is missing or too full. */
  readonly withoutHostData?: boolean;
}

export interface BackupOptions {
  readonly signal: AbortSignal;
  /** Runs a trial restore even if none is due. */
  readonly test?: boolean;
  readonly releaseLastGood?: boolean | undefined;
}

/** What a backup holds besides the data. */
export interface SavedRevision {
  readonly record: AppRecord;
  readonly bundle: Bundle;
  readonly pins: Pins;
}

/** Backs up and restores the apps on this node. */
export class AppBackups {
  readonly #components: AppBackupsComponents;
  /** By app. */
  readonly #repositories: StateMap<OwnRepository>;
  /** By app: the times of backups and trials that a full disk could not store. */
  readonly #unsaved = new Map<string, OwnRepository>();
  readonly #running = new Set<string>();

  constructor(components: AppBackupsComponents) {
    this.#components = components;
    this.#repositories = components.state.open("repositories", repositoriesFormat);
  }

  start(): Promise<void> {
    return this.#repositories.load();
  }

  /** The last backup at the place that the next one goes to. */
  lastBackup(record: AppRecord): OwnRepository["last"] {
    return this.#repositoryFor(record)?.last;
  }

  /** What a move hands to the app's new node. */
  repositoryOf(app: string): OwnRepository | undefined {
    return this.#unsaved.get(app) ?? this.#repositories.get(app);
  }

  /** @param repository undefined once the app's data is deleted, so that a new app of that name cannot push out its backups */
  async setRepository(app: string, repository: OwnRepository | undefined): Promise<void> {
    await this.#repositories.set(app, repository);
    this.#unsaved.delete(app);
  }

  /**
   * Makes a backup, and tries to restore it if that is due or `test` is set.
   *
   * @throws MeshError FAILED_PRECONDITION if backups are off; ABORTED if one is running; the errors of the keeper and the tasks
   */
  async backUp(record: AppRecord, options: BackupOptions): Promise<void> {
    const { name } = record;
    const policy = this.#policyOf(record);
    const { newId, onOutcome } = this.#components;
    if (policy === null) throw new MeshError("FAILED_PRECONDITION", `Backups of app ${name} are turned off`);
    if (this.#running.has(name)) throw new MeshError("ABORTED", `App ${name} is already being backed up`);
    this.#running.add(name);
    try {
      const { keep, keeper, target } = policy;
      let own = this.#repositoryFor(record);
      if (own === undefined) {
        own = { id: newId(), keeper, target, password: randomBytes(32).toString("base64url"), trials: {} };
        await this.setRepository(name, own);
      }
      await this.#backUp(record, own, { ...options, keep });
      onOutcome(name, null);
    } catch (error) {
      if (!options.signal.aborted) onOutcome(name, errorMessage(error));
      throw error;
    } finally {
      this.#running.delete(name);
    }
  }

  /**
   * Restores a backup as kept data. The caller must check the record's signature, or compare its digest with a signed one.
   *
   * @returns what was saved with the data, the names of the restored parts, and the repository for `setRepository` once the data is current
   */
  async restore(
    { app, keeper, kept, loan, snapshot, withoutHostData }: RestoreRequest,
    signal: AbortSignal,
  ): Promise<SavedRevision & { readonly repository: OwnRepository; readonly parts: readonly string[] }> {
    const { id, offer, password, target } = loan;
    const own = { id, keeper, target, password, trials: {} };
    const saved = await usingRepository(this.#components, { ...own, offer }, signal, (repository) =>
      this.#components.runTask({ kind: "restore", app, repository, snapshot, kept, withoutHostData }, signal),
    );
    // The next backup waits for its usual time, so that restoring the wrong one does not push out the right one.
    const last = { atMs: this.#components.now(), version: -1 };
    return { ...verified(app, saved), parts: saved.parts, repository: { ...own, last } };
  }

  /** The backup counts on a full disk too. Retrying it would stop the app again, and push out older backups. */
  async #noteBackup(app: string, repository: OwnRepository): Promise<void> {
    await this.setRepository(app, repository).catch((error: unknown) => {
      if (!isUnwritable(error)) throw error;
      this.#unsaved.set(app, repository);
    });
  }

  #policyOf(record: AppRecord): AppRecord["backup"] {
    return this.#components.policyOf?.(record) ?? record.backup;
  }

  #repositoryFor(record: AppRecord): OwnRepository | undefined {
    const [own, policy] = [this.repositoryOf(record.name), this.#policyOf(record)];
    if (own === undefined || own.target !== policy?.target) return undefined;
    // The mesh lists a target under its standby for a while, which is no reason to start a new repository there.
    // Only a repository that has begun can stay, because its keeper would refuse one that it does not know.
    const mayDiffer = policy.isAutomatic === true && own.target !== null && own.last !== undefined;
    const isKept = mayDiffer && this.#components.isMember?.(own.keeper) === true;
    return own.keeper === policy.keeper || isKept ? own : undefined;
  }

  /** Each standby has a repository of its own, the same in every outage, so that two nodes never serve one. */
  #atStandby(own: OwnRepository): OwnRepository | undefined {
    const keeper = own.target === null ? undefined : this.#components.standbyFor?.(own.target, own.keeper);
    if (keeper === undefined) return undefined;
    const password = createHmac("sha256", own.password).update(keeper).digest("base64url");
    return { ...own, id: standbyRepositoryId(password), keeper, password };
  }

  async #backUp(
    record: AppRecord,
    own: OwnRepository,
    { releaseLastGood, keep, signal, test }: BackupOptions & { readonly keep: number },
  ): Promise<void> {
    const { bundleOf, keepers, now, runTask, self } = this.#components;
    const { name: app, version } = record;
    const saved = this.#components.signedRecordOf?.(record) ?? record;
    const { revision } = saved;
    const whole = await bundleOf(record);
    const bundle = { ...whole, files: whole.files.map(({ content: _content, ...file }) => file) };
    const used = this.#atStandby(own) ?? own;
    const { isNew, offer } = await keepers.open(used.keeper, { app, id: used.id, password: used.password });
    const trials = isNew ? {} : { ...own.trials };
    const lastTrial = Object.values(trials).toSorted().at(-1);
    const needsTrial =
      test === true || isTrialDue(lastTrial === undefined ? undefined : Date.parse(lastTrial), now());
    const last = { atMs: now(), version };
    const problems: string[] = [];
    await usingRepository(this.#components, { ...used, offer }, signal, async (repository, report) => {
      const details = {
        releaseLastGood,
        isNew,
        keep,
        record: saved,
        bundle,
        node: self,
        revision: revision.number,
        digest: revision.digest,
      };
      const result = await runTask({ kind: "backup", app, repository, ...details }, signal);
      const { backups, failure, problem } = result;
      if (failure === undefined) await this.#components.onSaved?.(record, result);
      if (problem !== null) problems.push(`older ones were not removed: ${problem}`);
      // The latest trial stays even when its backup has gone, because it decides when the next one is due.
      for (const [id, at] of Object.entries(trials))
        if (at !== lastTrial && !backups.some((backup) => backup.id === id)) delete trials[id];
      const snapshot = failure === undefined ? backups[0]?.id : undefined;
      try {
        if (needsTrial && snapshot !== undefined) {
          verified(app, await runTask({ kind: "trial", app, repository, snapshot }, signal));
          trials[snapshot] = new Date(now()).toISOString();
        }
      } catch (error) {
        // The backup still counts. Retrying it every few hours would push out older ones, which may be good.
        problems.push(`its trial restore failed: ${errorMessage(error)}`);
      }
      report(listOf(result, trials));
      if (failure !== undefined) throw new MeshError("UNAVAILABLE", failure);
    });
    if (this.#repositories.get(app)?.id === own.id) await this.#noteBackup(app, { ...own, trials, last });
    if (problems.length > 0)
      throw new MeshError("UNAVAILABLE", `The backup was made, but ${problems.join(", and ")}`);
  }
}

/** The list for the keeper's report. A backup that is kept for vanished data is listed however old it is. */
export function listOf({ backups, losses = [] }: BackupResult, trials: OwnRepository["trials"]): unknown[] {
  const good = backups.filter(({ id }) => losses.some(({ lastGood }) => lastGood === id));
  return backups
    .filter((each, index) => index < MAX_LISTED_BACKUPS - good.length || good.includes(each))
    .map((each, index) => ({
      ...each,
      testedAt: trials[each.id] ?? null,
      ...(index === 0 && good[0] && { lastGood: good[0].id }),
    }));
}

/** @throws MeshError DATA_LOSS unless the bundle is the one that the record names */
function verified(app: string, saved: SavedApp): SavedRevision {
  const record = appRecordSchema.safeParse(saved.record).data;
  const bundle = bundleSchema.safeParse(saved.bundle).data;
  if (record?.name === app && bundle !== undefined && bundleDigest(bundle) === record.revision.digest)
    return { record, bundle, pins: z.object({ pins: pinsSchema }).safeParse(saved.bundle).data?.pins ?? {} };
  throw new MeshError("DATA_LOSS", `The files of app ${app} in the backup do not match its record`);
}
