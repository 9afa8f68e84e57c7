import { isDeepStrictEqual } from "node:util";
import { type Edit, MAIN } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { Emitter, Reconciler, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { planSchema } from "../contract/plan.ts";
import type { DeploymentsContext } from "../ports.ts";
import { clustersUsedBy, type DeploymentRecords, isDeletion } from "./deployment-records.ts";
import type { DeploymentSpec } from "./deployment-spec.ts";
import { EarlierEdits } from "./earlier-edits.ts";
import { clustersOf, deploymentOf, type Entry, earlierEntries, latestNumber } from "./history.ts";
import { deploymentRequestSchema } from "./model.ts";
import { asStepOf } from "./package-store.ts";
import type { Deletion, Deployments, Revision, StoredDeployment } from "./revisions.ts";

/** Keeps a forged record from using up the revision numbers. */
const MAX_UNVERIFIED_NUMBER = 1_000_000;
/** A cluster that is offline for more deletions than these misses the oldest. */
const MAX_DELETIONS = 500;

const entryShape = {
  name: z.string(),
  number: z.int().min(1),
  id: z.string(),
  version: z.int(),
  createdBy: z.string(),
  createdAtMs: z.int().min(0).max(Date.UTC(9999, 0)),
};
const revisionSchema = z.strictObject({
  ...entryShape,
  kind: z.literal("revision"),
  request: deploymentRequestSchema,
  plan: planSchema,
  restores: z.int().optional(),
  fallback: z.int().optional(),
  followsFailure: z.literal(true).optional(),
  origin: z.string().optional(),
  base: z.int().optional(),
});
const deletionSchema = z.strictObject({
  ...entryShape,
  kind: z.literal("deletion"),
  deletesObjects: z.boolean(),
  deletesVolumes: z.literal(true).optional(),
});
const entrySchema: z.ZodType<Entry> = z.discriminatedUnion("kind", [revisionSchema, deletionSchema]);
/** The latest entry has the version of its edit. */
const newRevisionSchema = revisionSchema.omit({ version: true });

export interface DeploymentStoreComponents
  extends Pick<DeploymentsContext, "clock" | "logger" | "newId" | "now" | "random"> {
  readonly records: DeploymentRecords;
  /**
   * Called when an entry loses to a concurrent change, except for those that had lost before the start.
   *
   * @param clusters those of the entry, and of the current revision
   */
  readonly onOverruled: (entry: Entry, clusters: string[]) => void;
}

export interface NewRevision
  extends Pick<
    Revision,
    "base" | "fallback" | "followsFailure" | "origin" | "plan" | "request" | "restores"
  > {
  /** The numbers of earlier revisions that must stay in the history, because a cluster runs them. */
  readonly inUse: readonly number[];
}

/** Reads the records as revisions and deletions, and adds those. Callers make one change at a time. */
export class DeploymentStore implements Deployments, Service {
  readonly name = "deployments";
  readonly #components: DeploymentStoreComponents;
  readonly #earlier: EarlierEdits;
  readonly #deployments = new Map<string, StoredDeployment>();
  /** The names whose records have changed since they were read. */
  readonly #outdated = new Set<string>();
  readonly #changes: Emitter<readonly string[]>;
  readonly #passes: Reconciler;
  readonly #subscriptions = new Subscriptions();
  #isStarted = false;

  constructor(components: DeploymentStoreComponents) {
    this.#components = components;
    this.#earlier = new EarlierEdits(components.records);
    this.#changes = new Emitter((error) => components.logger.warn({ error }, "Could not read deployments"));
    this.#passes = new Reconciler(components, {
      pass: () => this.#readOutdated(),
      failureMessage: "Could not read deployments",
    });
  }

  async start(): Promise<void> {
    const { records } = this.#components;
    await records.log.adopt();
    const read = (names: readonly string[]): void => {
      for (const name of names) this.#outdated.add(name);
      this.#passes.trigger();
    };
    this.#subscriptions.add(
      records.observe((name) => read(name === undefined ? [] : [name])),
      this.#earlier.observe(read),
      // A theft withdraws earlier revisions.
      records.context.trust.observe(() => read(records.log.ids())),
    );
    read(records.log.ids());
    await this.#refresh();
    this.#isStarted = true;
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    await this.#passes.settled();
  }

  all(): readonly StoredDeployment[] {
    return [...this.#deployments.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  get(name: string): StoredDeployment | undefined {
    return this.#deployments.get(name);
  }

  observe(listener: (names: readonly string[]) => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** The characters that the records take in the mesh document. */
  length(): number {
    const heads = this.#components.records.log.ids().flatMap((name) => this.#headsOf(name));
    return heads.reduce((sum, { record }) => sum + JSON.stringify(record).length, this.#earlier.length());
  }

  /**
   * Other nodes may run an entry that this one cannot verify or read: it comes from a newer version, or was put up for
   * review before this node saw it.
   *
   * @returns the number of such an entry, if it is newer than all others
   */
  unverifiedNumber(name: string): number | undefined {
    const { records } = this.#components;
    const unreadable = this.#headsOf(name)
      .slice(0, 1)
      .filter((edit) => this.#entryOf(edit) === undefined);
    const numbers = [...unreadable, ...records.log.unverified().filter(({ id }) => id === name)]
      .flatMap((edit) => records.specWith(edit)?.entry.number ?? [])
      .filter((number) => number <= MAX_UNVERIFIED_NUMBER);
    return numbers.length === 0 ? undefined : Math.max(...numbers);
  }

  nextNumber(name: string): number {
    const deployment = this.get(name);
    const lost = deployment?.overruled.map(({ number }) => number) ?? [];
    return Math.max(latestNumber(deployment), this.unverifiedNumber(name) ?? 0, ...lost) + 1;
  }

  /** @returns its number @throws MeshError as `ResourceStore.edit` */
  addRevision({ inUse, ...content }: NewRevision, call: CallContext): Promise<number> {
    const { name } = content.request;
    return this.#add(name, call, async (common) => {
      const known = await this.#entriesOf(name);
      const latest = known.at(-1);
      let { fallback } = content;
      // An entry that is up for review ends by being replaced, and so must not become the fallback.
      if (latest && (await this.#components.records.log.problemOf(latest.edit)) !== undefined) {
        known.pop();
        if (latest.entry.kind === "revision" && latest.entry.number === fallback)
          ({ fallback } = latest.entry);
      }
      const entry = parseInput(
        newRevisionSchema,
        { ...common, kind: "revision", ...content, fallback },
        "record",
      );
      const kept = earlierEntries(
        deploymentOf(
          name,
          known.map((each) => each.entry),
        ),
        [fallback, ...inUse],
      );
      const edits = known.filter((each) => kept.includes(each.entry)).map(({ edit }) => edit);
      // They come first, so that no node sees the revision without them.
      await this.#earlier.publish(edits);
      return { entry, earlier: edits.map(({ digest }) => digest), clusters: clustersOf(content.plan) };
    });
  }

  /** @throws MeshError as `ResourceStore.edit` */
  async delete(
    name: string,
    scope: Pick<Deletion, "deletesObjects" | "deletesVolumes">,
    call: CallContext,
  ): Promise<void> {
    await this.#add(name, call, async (common) => ({
      entry: { ...common, kind: "deletion", ...scope },
      earlier: [],
      clusters: [],
    }));
    const { records } = this.#components;
    const deleted = records.all().filter(({ spec }) => isDeletion(spec));
    for (const oldest of deleted.sort((a, b) => b.version - a.version).slice(MAX_DELETIONS))
      await records.delete(oldest.name, asStepOf(call));
  }

  /** @param complete adds the entry's content, and the clusters that it starts to use @returns the entry's number */
  async #add(
    name: string,
    call: CallContext,
    complete: (
      common: Pick<Entry, "createdAtMs" | "createdBy" | "id" | "name" | "number">,
    ) => Promise<Omit<DeploymentSpec, "name">>,
  ): Promise<number> {
    const { newId, now, records } = this.#components;
    let number = 0;
    const update = async (): Promise<DeploymentSpec> => {
      await this.#refresh();
      const { deletion, revisions = [] } = this.get(name) ?? {};
      const createdAtMs = Math.max(
        Math.round(now()),
        ((revisions.at(-1) ?? deletion)?.createdAtMs ?? -1) + 1,
      );
      number = this.nextNumber(name);
      const spec = await complete({
        name,
        number,
        id: newId(),
        createdBy: call.requester.userName,
        createdAtMs,
      });
      return { ...spec, name, clusters: [...new Set([...clustersUsedBy(records, name), ...spec.clusters])] };
    };
    await records.edit(name, update, asStepOf(call));
    await this.#refresh();
    return number;
  }

  async #refresh(): Promise<void> {
    this.#passes.trigger();
    await this.#passes.settled();
  }

  async #readOutdated(): Promise<void> {
    // A Set's iterator also visits what is added meanwhile.
    for (const name of this.#outdated) {
      this.#outdated.delete(name);
      this.#update(name, await this.#read(name));
      // A full document must not hold up the deployments. The next change tries again.
      await this.#earlier.reconcile(name).catch((error: unknown) => {
        this.#components.logger.warn(
          { deployment: name, error },
          "Could not publish the earlier revisions of a deployment",
        );
      });
    }
  }

  #update(name: string, deployment: StoredDeployment | undefined): void {
    if (isDeepStrictEqual(deployment, this.get(name))) return;
    const reported = this.get(name)?.overruled.map(({ id }) => id) ?? [];
    if (deployment === undefined) this.#deployments.delete(name);
    else this.#deployments.set(name, deployment);
    this.#changes.emit([name]);
    if (!this.#isStarted || deployment === undefined) return;
    for (const entry of deployment.overruled.filter(({ id }) => !reported.includes(id))) {
      const lostPlan = entry.kind === "revision" ? entry.plan : undefined;
      this.#components.onOverruled(entry, clustersOf(lostPlan, deployment.revisions.at(-1)?.plan));
    }
  }

  async #read(name: string): Promise<StoredDeployment | undefined> {
    const lost = this.#headsOf(name)
      .slice(1)
      .flatMap((edit) => this.#entryOf(edit) ?? []);
    const entries = (await this.#entriesOf(name)).map(({ entry }) => entry);
    return entries.length === 0 ? undefined : deploymentOf(name, entries, lost);
  }

  /** The entries that count, oldest first. An unreadable edit leaves its parent in force. */
  async #entriesOf(name: string, latest = this.#headsOf(name)[0]): Promise<{ edit: Edit; entry: Entry }[]> {
    if (latest === undefined || latest.content === null) return [];
    const [entry, spec] = [this.#entryOf(latest), this.#components.records.specWith(latest)];
    if (entry === undefined || spec === undefined) {
      const parent = (await this.#earlier.historyOf(name)).find(({ digest }) => digest === latest.parent);
      return parent === undefined ? [] : this.#entriesOf(name, parent);
    }
    const earlier = (await this.#earlier.of(spec)).flatMap(({ edit, problem }) => {
      const read = problem === undefined ? this.#entryOf(edit) : undefined;
      return read === undefined ? [] : { edit, entry: read };
    });
    return [...earlier, { edit: latest, entry }];
  }

  /** @returns undefined if this release cannot read it */
  #entryOf(edit: Edit): Entry | undefined {
    const entry = this.#components.records.specWith(edit)?.entry;
    return entrySchema.safeParse({ ...entry, name: edit.id, version: edit.version }).data;
  }

  #headsOf(name: string): readonly Edit[] {
    return this.#components.records.log.headsOf({ id: name, part: MAIN });
  }
}
