import { Emitter, Reconciler, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import { planSchema } from "../contract/plan.ts";
import type { DeploymentsContext } from "../ports.ts";
import {
  assembleDeployments,
  clustersOf,
  type Entry,
  latestNumber,
  nextAncestors,
  obsoleteDeletions,
  overruledToKeep,
  revisionsToKeep,
} from "./history.ts";
import { deploymentRequestSchema } from "./model.ts";
import { authorShape, contentReader, type Signer, textOf } from "./record-content.ts";
import type { Ancestors, SignedRecord } from "./records.ts";
import type { Deletion, Deployments, Revision, StoredDeployment } from "./revisions.ts";
import { type EntryHeader, revisionKey, type SignedRegistry } from "./signed-registry.ts";

/** Keeps a forged record from using up the revision numbers. */
const MAX_UNVERIFIED_NUMBER = 1_000_000;

const entryShape = { name: z.string(), number: z.int().min(1), id: z.string(), ...authorShape };
const revisionSchema: z.ZodType<Revision> = z.strictObject({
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
const deletionSchema: z.ZodType<Deletion> = z.strictObject({
  ...entryShape,
  kind: z.literal("deletion"),
  deletesObjects: z.boolean(),
  deletesVolumes: z.literal(true).optional(),
});

export interface DeploymentStoreComponents
  extends Pick<DeploymentsContext, "clock" | "logger" | "newId" | "now" | "random"> {
  readonly signed: Pick<SignedRegistry, "deletions" | "revisions">;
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

/** Reads and writes the signed deployments in the mesh document. Callers make one change at a time. */
export class DeploymentStore implements Deployments, Service {
  readonly name = "deployments";
  readonly #components: DeploymentStoreComponents;
  readonly #revisionOf: (record: SignedRecord) => Revision | undefined;
  readonly #deletionOf: (record: SignedRecord) => Deletion | undefined;
  readonly #changes: Emitter<readonly string[]>;
  readonly #passes: Reconciler;
  readonly #subscriptions = new Subscriptions();
  /** Kept by entry, because the latest entries count even after their records are gone. */
  readonly #hints = new WeakMap<Entry, Pick<SignedRecord, "ancestors" | "clusters">>();
  /** The records that this node cannot verify or read. Nothing in them can be trusted. */
  #unverified: readonly EntryHeader[] = [];
  #deployments: ReadonlyMap<string, StoredDeployment> = new Map();
  #isStarted = false;

  constructor(components: DeploymentStoreComponents) {
    const warn = (error: unknown): void => components.logger.warn({ error }, "Could not read deployments");
    this.#components = components;
    this.#revisionOf = contentReader(revisionSchema, components.logger);
    this.#deletionOf = contentReader(deletionSchema, components.logger);
    this.#changes = new Emitter(warn);
    this.#passes = new Reconciler(components, {
      pass: () => this.#read(),
      failureMessage: "Could not read deployments",
    });
  }

  async start(): Promise<void> {
    const trigger = (): void => this.#passes.trigger();
    const { deletions, revisions } = this.#components.signed;
    this.#subscriptions.add(revisions.observe(trigger), deletions.observe(trigger));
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
   * Other nodes may have accepted a record that this one cannot verify: it comes from a newer version, or was put up for
   * review before this node saw it.
   *
   * @returns the number of such a record, if it is newer than all verified ones
   */
  unverifiedNumber(name: string): number | undefined {
    const numbers = this.#unverified
      .filter((claim) => claim.name === name && claim.number > latestNumber(this.get(name)))
      .map(({ number }) => number)
      .filter((number) => number <= MAX_UNVERIFIED_NUMBER);
    return numbers.length === 0 ? undefined : Math.max(...numbers);
  }

  nextNumber(name: string): number {
    return (this.unverifiedNumber(name) ?? latestNumber(this.get(name))) + 1;
  }

  /** @throws MeshError as `SignedCollection.put` */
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
    const { signed } = this.#components;
    const text = textOf(revisionSchema, revision);
    await signed.revisions.put({ text, clusters, ancestors: this.#nextAncestors(name) }, call);
    await this.#prune(revision, kept);
    // An overruled deletion would take effect again once no record shows that it was overruled.
    const expired = overruled.filter((entry) => !kept.includes(entry)).map(({ id }) => id);
    const deletion = await signed.deletions.get(name);
    if (deletion !== undefined && expired.includes(deletion.id)) await signed.deletions.delete(name);
    await this.#refresh();
    return revision;
  }

  /** @throws MeshError as `SignedCollection.put` */
  async delete(
    name: string,
    scope: Pick<Deletion, "deletesObjects" | "deletesVolumes">,
    call: Signer,
  ): Promise<void> {
    const deletion: Deletion = { kind: "deletion", ...this.#nextEntry(name, call), ...scope };
    const hints = { clusters: this.#clustersOf(name), ancestors: this.#nextAncestors(name) };
    const { deletions } = this.#components.signed;
    await deletions.put({ text: textOf(deletionSchema, deletion), ...hints }, call);
    await this.#prune(deletion, []);
    const all = (await deletions.read()).inEffect.flatMap(({ record }) => this.#deletionOf(record) ?? []);
    await Promise.all(obsoleteDeletions(all).map((each) => deletions.delete(each.name)));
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
    return nextAncestors(this.get(name), (entry) => this.#hints.get(entry)?.ancestors);
  }

  /** Every cluster that the deployment has used. */
  #clustersOf(name: string): string[] {
    const { deletion, revisions = [] } = this.get(name) ?? {};
    const entries = [...(deletion ? [deletion] : []), ...revisions];
    return [...new Set(entries.flatMap((entry) => this.#hints.get(entry)?.clusters ?? []))];
  }

  /** Deletes the records of the revisions before an entry, including overruled ones. */
  async #prune({ name, number }: Entry, kept: readonly Entry[]): Promise<void> {
    const { revisions } = this.#components.signed;
    const expired = (await revisions.read()).inEffect.filter(
      (each) => each.name === name && each.number < number && !kept.some(({ id }) => id === each.id),
    );
    await Promise.all(expired.map((each) => revisions.delete(revisionKey(each))));
  }

  async #refresh(): Promise<void> {
    this.#passes.trigger();
    await this.#passes.settled();
  }

  async #read(): Promise<void> {
    const before = this.#deployments;
    const { entries, unverified } = await this.#readEntries();
    this.#unverified = unverified;
    this.#deployments = assembleDeployments(entries, before, (entry) => this.#hints.get(entry)?.ancestors);
    const changed = this.all().filter((deployment) => deployment !== before.get(deployment.name));
    if (changed.length > 0) this.#changes.emit(changed.map(({ name }) => name));
    if (!this.#isStarted) return;
    for (const { name, overruled, revisions } of changed) {
      const reported = before.get(name)?.overruled.map(({ id }) => id) ?? [];
      for (const entry of overruled.filter(({ id }) => !reported.includes(id))) {
        const lostPlan = entry.kind === "revision" ? entry.plan : undefined;
        this.#components.onOverruled(entry, clustersOf(lostPlan, revisions.at(-1)?.plan));
      }
    }
  }

  async #readEntries(): Promise<{ entries: Entry[]; unverified: EntryHeader[] }> {
    const { deletions, revisions } = this.#components.signed;
    const entries: Entry[] = [];
    const unverified: EntryHeader[] = [];
    for (const [records, contentOf] of [
      [revisions, this.#revisionOf],
      [deletions, this.#deletionOf],
    ] as const) {
      const { ignored, inEffect } = await records.read();
      unverified.push(...ignored);
      for (const header of inEffect) {
        const entry = contentOf(header.record);
        if (entry === undefined) unverified.push(header);
        else {
          entries.push(entry);
          this.#hints.set(entry, header.record);
        }
      }
    }
    return { entries, unverified };
  }
}
