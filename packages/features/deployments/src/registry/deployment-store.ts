import { Emitter, Reconciler, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import { planSchema } from "../contract/plan.ts";
import type { DeploymentsContext } from "../ports.ts";
import {
  assembleDeployments,
  type Entry,
  latestNumber,
  nextAncestors,
  obsoleteDeletions,
  overruledToKeep,
  revisionsToKeep,
} from "./history.ts";
import { deploymentRequestSchema } from "./model.ts";
import { type Ancestors, deletionsCollection, revisionsCollection } from "./records.ts";
import type { Deletion, Deployments, Revision, StoredDeployment } from "./revisions.ts";
import { authorShape, SignedRecords, type SignedRecordsComponents, type Signer } from "./signed-records.ts";

const entryShape = { name: z.string(), number: z.int().min(1), id: z.string(), ...authorShape };
const revisionSchema: z.ZodType<Revision> = z.strictObject({
  ...entryShape,
  kind: z.literal("revision"),
  request: deploymentRequestSchema,
  plan: planSchema,
  restores: z.int().optional(),
  fallback: z.int().optional(),
  followsFailure: z.literal(true).optional(),
});
const deletionSchema: z.ZodType<Deletion> = z.strictObject({
  ...entryShape,
  kind: z.literal("deletion"),
  deletesObjects: z.boolean(),
});

/** The limit keeps a forged record from using up the numbers. */
const claimSchema = z.object({ name: z.string(), number: z.int().max(1_000_000) });

export interface DeploymentStoreComponents
  extends SignedRecordsComponents,
    Pick<DeploymentsContext, "clock" | "newId" | "now" | "random"> {
  readonly trust: Pick<DeploymentsContext["trust"], "observe">;
  /** Called when an entry loses to a concurrent change, except for those that had lost before the start. */
  readonly onOverruled: (entry: Entry) => void;
}

export interface NewRevision
  extends Pick<Revision, "fallback" | "followsFailure" | "plan" | "request" | "restores"> {
  /** The numbers of earlier revisions that must stay in the history, because a cluster runs them. */
  readonly inUse: readonly number[];
}

/** Reads and writes the signed deployments in the mesh document. Callers make one change at a time. */
export class DeploymentStore implements Deployments, Service {
  readonly name = "deployments";
  readonly #components: DeploymentStoreComponents;
  readonly #revisions: SignedRecords<Revision>;
  readonly #deletions: SignedRecords<Deletion>;
  readonly #changes: Emitter<readonly string[]>;
  readonly #passes: Reconciler;
  readonly #subscriptions = new Subscriptions();
  /** Kept by entry, because the latest entries count even after their records are gone. */
  readonly #ancestors = new WeakMap<Entry, Ancestors | undefined>();
  #deployments: ReadonlyMap<string, StoredDeployment> = new Map();
  #isStarted = false;

  constructor(components: DeploymentStoreComponents) {
    const warn = (error: unknown): void => components.logger.warn({ error }, "Could not read deployments");
    this.#components = components;
    this.#revisions = new SignedRecords(components, {
      collection: revisionsCollection,
      schema: revisionSchema,
      idOf: ({ id, name, number }) => `${name}/${number}/${id}`,
    });
    this.#deletions = new SignedRecords(components, {
      collection: deletionsCollection,
      schema: deletionSchema,
      idOf: ({ name }) => name,
    });
    this.#changes = new Emitter(warn);
    this.#passes = new Reconciler(components, {
      pass: () => this.#read(),
      failureMessage: "Could not read deployments",
    });
  }

  async start(): Promise<void> {
    const trigger = (): void => this.#passes.trigger();
    this.#subscriptions.add(
      this.#revisions.observe(trigger),
      this.#deletions.observe(trigger),
      // A record can arrive before its signer's account does.
      this.#components.trust.observe(trigger),
    );
    await this.#refresh();
    this.#isStarted = true;
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    await this.#passes.settled();
  }

  all(): readonly StoredDeployment[] {
    return [...this.#deployments.values()];
  }

  get(name: string): StoredDeployment | undefined {
    return this.#deployments.get(name);
  }

  observe(listener: (names: readonly string[]) => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /**
   * Other nodes may have accepted a record that this one cannot verify: it comes from a newer version, or its signature has
   * lapsed before this node saw it.
   *
   * @returns the number of such a record, if it is newer than all verified ones
   */
  unverifiedNumber(name: string): number | undefined {
    const numbers = [...this.#revisions.refused(), ...this.#deletions.refused()]
      .flatMap((content) => claimSchema.safeParse(content).data ?? [])
      .filter((claim) => claim.name === name && claim.number > latestNumber(this.get(name)))
      .map(({ number }) => number);
    return numbers.length === 0 ? undefined : Math.max(...numbers);
  }

  nextNumber(name: string): number {
    return (this.unverifiedNumber(name) ?? latestNumber(this.get(name))) + 1;
  }

  /** @throws MeshError as `SignedRecords.put` */
  async addRevision({ inUse, ...content }: NewRevision, call: Signer): Promise<Revision> {
    const { name } = content.request;
    const revision: Revision = { kind: "revision", ...this.#nextEntry(name, call), ...content };
    const planned = content.plan.units.map(({ cluster }) => cluster);
    const clusters = [...new Set([...this.#clustersOf(name), ...planned])];
    const { overruled = [], revisions = [] } = this.get(name) ?? {};
    const kept = [
      ...revisionsToKeep(revisions, [...inUse, content.fallback ?? 0]),
      ...overruledToKeep(overruled, revision.number),
    ];
    await this.#revisions.put(revision, call, { clusters, ancestors: this.#nextAncestors(name) });
    await this.#prune(revision, kept);
    // An overruled deletion would count again once nothing shows that it has lost.
    const expired = overruled.filter((entry) => !kept.includes(entry)).map(({ id }) => id);
    const deletions = await this.#deletions.read();
    await this.#deletions.delete(deletions.filter(({ id }) => expired.includes(id)));
    await this.#refresh();
    return revision;
  }

  /** @throws MeshError as `SignedRecords.put` */
  async delete(name: string, deletesObjects: boolean, call: Signer): Promise<void> {
    const deletion: Deletion = { kind: "deletion", ...this.#nextEntry(name, call), deletesObjects };
    const hints = { clusters: this.#clustersOf(name), ancestors: this.#nextAncestors(name) };
    await this.#deletions.put(deletion, call, hints);
    await this.#prune(deletion, []);
    await this.#deletions.delete(obsoleteDeletions(await this.#deletions.read()));
    await this.#refresh();
  }

  #nextEntry(name: string, call: Signer): Omit<Deletion, "deletesObjects" | "kind"> {
    const { newId, now } = this.#components;
    const number = this.nextNumber(name);
    const { deletion, revisions = [] } = this.get(name) ?? {};
    const createdAtMs = Math.max(Math.round(now()), ((revisions.at(-1) ?? deletion)?.createdAtMs ?? -1) + 1);
    return { name, number, id: newId(), createdBy: call.requester.userName, createdAtMs };
  }

  #nextAncestors(name: string): Ancestors {
    return nextAncestors(this.get(name), (entry) => this.#ancestors.get(entry));
  }

  /** Every cluster that the deployment has used. */
  #clustersOf(name: string): string[] {
    const { deletion, revisions = [] } = this.get(name) ?? {};
    const records = [
      deletion && this.#deletions.recordOf(deletion),
      ...revisions.map((each) => this.#revisions.recordOf(each)),
    ];
    return [...new Set(records.flatMap((record) => record?.clusters ?? []))];
  }

  /** Deletes the records of the revisions before an entry, including overruled ones. */
  async #prune({ name, number }: Entry, kept: readonly Entry[]): Promise<void> {
    const earlier = (await this.#revisions.read()).filter(
      (each) => each.name === name && each.number < number,
    );
    await this.#revisions.delete(earlier.filter(({ id }) => !kept.some((each) => each.id === id)));
  }

  async #refresh(): Promise<void> {
    this.#passes.trigger();
    await this.#passes.settled();
  }

  async #read(): Promise<void> {
    const before = this.#deployments;
    const entries = [
      ...(await this.#entriesOf(this.#revisions)),
      ...(await this.#entriesOf(this.#deletions)),
    ];
    this.#deployments = assembleDeployments(entries, before, (entry) => this.#ancestors.get(entry));
    const changed = this.all().filter((deployment) => deployment !== before.get(deployment.name));
    if (changed.length > 0) this.#changes.emit(changed.map(({ name }) => name));
    if (!this.#isStarted) return;
    for (const { name, overruled } of changed) {
      const reported = before.get(name)?.overruled.map(({ id }) => id) ?? [];
      for (const entry of overruled) if (!reported.includes(entry.id)) this.#components.onOverruled(entry);
    }
  }

  async #entriesOf<T extends Entry>(records: SignedRecords<T>): Promise<T[]> {
    const entries = await records.read();
    for (const entry of entries) this.#ancestors.set(entry, records.recordOf(entry)?.ancestors);
    return entries;
  }
}
