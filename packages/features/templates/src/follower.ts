import { isDeepStrictEqual } from "node:util";
import type { NodeStatuses } from "@pi-controller/feature/node-status";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import type { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { abortable, Reconciler, unlessLate } from "@pi-controller/runtime";
import { type Labels, labelsSchema, MeshError, toNodeName } from "@pi-controller/schema";
import * as z from "zod";
import { Applier, type ApplierComponents, type Kind } from "./applier.ts";
import { inLabelSyntax, MAX_ENTRY_NAME_LENGTH, type TemplateSpec } from "./contract/index.ts";
import { prefixAmong } from "./names.ts";
import type { TemplatesComponents } from "./ports.ts";
import { instancesCollection, madeInstanceSchema, type TemplateRecord } from "./records.ts";
import { follows, isListed, type NodeLabels } from "./targets.ts";
import { digestOf, specOf, stampOf } from "./template.ts";

const madeSchema = z.array(madeInstanceSchema);
const followedSchema = z.object({
  /** Stays when the node is renamed, because rules, views and history refer to the instances' names. */
  prefix: z.string(),
  /** The template's labels. Left out once the node no longer follows it. */
  selector: labelsSchema.optional(),
  devices: madeSchema,
  rules: madeSchema,
  /** The rules that were the owner's before, which it never deletes. They stay listed when they leave `rules`. */
  adoptedRules: z.array(z.string()).optional(),
  /** The signature of the last version that the node has applied completely. The template's rules run under it. */
  signature: z.string().optional(),
});
type Followed = z.infer<typeof followedSchema>;
export const followedFormat = stateMap(followedSchema);

const NOTHING = { devices: [], rules: [] };

const MAX_PREFIX_LENGTH = 62 - MAX_ENTRY_NAME_LENGTH;

/** No event announces the end of these. */
const TRANSIENT_CODES = ["UNAVAILABLE", "RESOURCE_EXHAUSTED", "INTERNAL"];

/** A disk that hangs must not keep a freezer off. */
const CATCH_UP_WITHIN_MS = 30_000;

export interface FollowerComponents extends TemplatesComponents {
  readonly accepted: () => readonly TemplateRecord[];
  readonly records: Pick<VersionedCollection<TemplateRecord>, "problemOf" | "unverified">;
  readonly statuses: NodeStatuses;
}

/** Applies the templates that are for this node, and reports how far it has come. */
export class Follower {
  readonly #components: FollowerComponents;
  readonly #file: StateMap<Followed>;
  /** By template: the record that was tried last, and why it has failed. */
  readonly #outcomes = new Map<string, { readonly record: TemplateRecord; readonly problem?: string }>();
  /** By template: the instances that differed from it after the last pass. */
  readonly #edited = new Map<string, string[]>();
  readonly #passes: Reconciler;
  /** Separate, because a write to the document can wait for other nodes, and outputs wait for a pass. */
  readonly #reports: Reconciler;
  readonly #stopped = new AbortController();
  #cardLabels: Labels | undefined;
  #isStarting = true;

  constructor(components: FollowerComponents) {
    this.#components = components;
    this.#file = components.state.open("instances", followedFormat);
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not apply the node templates",
      retry: { initialMs: 1_000, maximumMs: 30_000, jitterFraction: 0.2 },
    });
    this.#reports = new Reconciler(components, {
      pass: () => this.#report(),
      failureMessage: "Could not report which node templates this node has applied",
    });
  }

  trigger(): void {
    this.#passes.trigger();
  }

  /** Stops the rules that have changed while this node was off, and adds new blocks. A later pass reports any failure. */
  async prepare(): Promise<void> {
    for (const record of await this.#load()) {
      const followed = this.#file.get(record.name);
      if (followed?.selector === undefined || !this.#isStarting) continue;
      await this.#change(record, followed, async (applier) => {
        await applier.prepare(this.#wanted(record) ?? NOTHING, followed.prefix);
        return {};
      }).catch(() => undefined);
    }
  }

  /** Resolves once this node has tried the templates that are accepted by now, or at once if none has made the device. */
  async catchUp(device: string): Promise<void> {
    await this.#file.load();
    if (this.#ownerOf("devices", device) === undefined) return;
    this.trigger();
    const tried = abortable(this.#passes.caughtUp(), this.#stopped.signal);
    await unlessLate(this.#components.clock, CATCH_UP_WITHIN_MS, tried, async () => undefined);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#passes.stop();
    this.#reports.stop();
    await this.#passes.settled();
  }

  async #pass(): Promise<void> {
    for (const record of await this.#load()) if (!this.#passes.isStopped) await this.#try(record);
    this.#reports.trigger();
  }

  async #load(): Promise<readonly TemplateRecord[]> {
    const { accepted, cardLabels, labels } = this.#components;
    await this.#file.load();
    this.#cardLabels ??= inLabelSyntax(await cardLabels());
    // A template is saved after the labels that it rests on.
    const records = accepted();
    await labels.adopt();
    return records;
  }

  #ownLabels(): NodeLabels {
    const own = this.#components.labels.labelsOf(this.#components.nodes.self);
    return { ...own, first: { ...this.#cardLabels, ...own.first } };
  }

  async #try(record: TemplateRecord): Promise<void> {
    try {
      await this.#follow(record);
      this.#outcomes.set(record.name, { record });
    } catch (cause) {
      if (this.#stopped.signal.aborted) return;
      const isExpected = cause instanceof MeshError;
      if (!isExpected)
        this.#components.logger.error({ error: cause, template: record.name }, "Could not apply a template");
      const error = isExpected ? cause : new MeshError("INTERNAL", "It ran into an unexpected error");
      this.#outcomes.set(record.name, { record, problem: error.message });
      if (TRANSIENT_CODES.includes(error.code)) this.#passes.retryLater();
    }
  }

  /** @returns undefined unless this node is to follow it */
  #wanted(record: TemplateRecord): TemplateSpec | undefined {
    const spec = specOf(record);
    const followed = this.#file.get(record.name)?.selector;
    if (spec === undefined && record.content !== null && followed !== undefined)
      throw new MeshError("UNIMPLEMENTED", "It cannot read this template: upgrade it first");
    return spec && follows(inLabelSyntax(spec.labels), this.#ownLabels(), followed) ? spec : undefined;
  }

  async #follow(record: TemplateRecord): Promise<void> {
    const before = this.#file.get(record.name);
    if (this.#wanted(record) === undefined && before?.selector === undefined) return;
    // Changing an output waits for the rules, which wait for `prepare`.
    await abortable(this.#components.rulesStarted(), this.#stopped.signal);
    this.#isStarting = false;
    return this.#bringUpToDate(record, this.#file.get(record.name));
  }

  async #bringUpToDate(record: TemplateRecord, before: Followed | undefined): Promise<void> {
    const spec = this.#wanted(record);
    if (spec === undefined) return before?.selector === undefined ? undefined : this.#leave(record, before);
    // The replacement brings the old node's instances along, with their history.
    if (before?.selector === undefined && this.#components.isTakingOver()) return this.#passes.retryLater();
    const prefix = before?.prefix ?? (await this.#newPrefix(spec));
    const followed = { devices: [], rules: [], ...before, prefix, selector: inLabelSyntax(spec.labels) };
    await this.#change(record, followed, async (applier) => {
      const isSignedAnew = followed.signature !== record.signature;
      // Whoever has removed a label expects the node to delete nothing, even if that change could not be signed.
      const onlyStops = !isListed(followed.selector, this.#ownLabels());
      this.#edited.set(record.name, await applier.apply(spec, prefix, { isSignedAnew, onlyStops }));
      return { signature: record.signature };
    });
  }

  /** Only the deletion of the template deletes anything, because taking a label away does not ask for that. */
  async #leave(record: TemplateRecord, followed: Followed): Promise<void> {
    await this.#change(record, followed, async (applier) => {
      if (record.content === null) await applier.apply(NOTHING, followed.prefix);
      else await applier.release();
      return { selector: undefined };
    });
  }

  /** Stores what has been made even if `work` fails. @param work returns what else to store if it succeeds */
  async #change(
    record: TemplateRecord,
    followed: Followed,
    work: (applier: Applier) => Promise<Partial<Followed>>,
  ): Promise<void> {
    const byName = (kind: Kind) => new Map(followed[kind].map((each) => [each.name, each]));
    const made = { devices: byName("devices"), rules: byName("rules") };
    const adoptedRules = new Set(followed.adoptedRules);
    let result: Partial<Followed> = {};
    const store = async (): Promise<void> => {
      const instances = { devices: [...made.devices.values()], rules: [...made.rules.values()] };
      const after = { ...followed, ...result, ...instances, adoptedRules: [...adoptedRules] };
      if (!isDeepStrictEqual(after, this.#file.get(record.name))) await this.#file.set(record.name, after);
    };
    try {
      const hasApplied = followed.signature !== undefined;
      result = await work(await this.#applierFor(record, { adoptedRules, hasApplied, made, store }));
    } finally {
      await store();
    }
  }

  async #applierFor(
    record: TemplateRecord,
    memory: Pick<ApplierComponents, "adoptedRules" | "hasApplied" | "made" | "store">,
  ): Promise<Applier> {
    const { devices, evidence, rules } = this.#components;
    const { name: template, signature } = record;
    const ownerOf = (kind: Kind, name: string) => this.#ownerOf(kind, name, template);
    const author = async () => ({
      requester: await evidence.verifyIntent(signature, digestOf(record), { isLasting: true }),
      signature,
      template,
    });
    return new Applier({
      devices: await devices(),
      rules: await rules(),
      ...memory,
      template,
      author,
      ownerOf,
    });
  }

  /** The template that has made a device or rule on this node. */
  #ownerOf(kind: Kind, name: string, except?: string): string | undefined {
    return [...this.#file.all()].find(
      ([template, followed]) => template !== except && followed[kind].some((each) => each.name === name),
    )?.[0];
  }

  async #newPrefix({ devices: entries, name: template }: TemplateSpec): Promise<string> {
    const { devices, nodes } = this.#components;
    const names = entries.map(({ name }) => name);
    const name = prefixAmong(await (await devices()).list(template, names)) ?? nodes.nameOf(nodes.self);
    if (name.length <= MAX_PREFIX_LENGTH) return name;
    // Long names may differ only at their ends.
    return toNodeName(`${name.slice(0, MAX_PREFIX_LENGTH - 6)}-${nodes.self.slice(-5)}`);
  }

  async #report(): Promise<void> {
    const { documents, statuses } = this.#components;
    const published = documents.own.collection(instancesCollection);
    const outcomes = new Map([...this.#outcomes, ...(await this.#unverified())]);
    for (const [name, { problem, record }] of outcomes) {
      const followed = this.#file.get(name);
      const edited = this.#edited.get(name) ?? [];
      const instances = followed?.selector && {
        devices: followed.devices.map((each) => each.name),
        rules: followed.rules.map((each) => each.name),
        ...(edited.length > 0 && { edited }),
      };
      if (instances !== undefined && !isDeepStrictEqual(instances, published.get(name)))
        await published.put(name, instances);
      if (problem !== undefined) await statuses.publish(name, { failed: { ...stampOf(record), problem } });
      else if (instances !== undefined) await statuses.publish(name, { applied: stampOf(record) });
      else if (statuses.has(this.#components.nodes.self, name)) await statuses.publish(name, {});
      if (instances === undefined && published.get(name) !== undefined) await published.delete(name);
    }
  }

  /** The templates that this node would follow if their signatures were valid. */
  async #unverified(): Promise<[string, { record: TemplateRecord; problem: string }][]> {
    const { records } = this.#components;
    const problem = "Its signature is not valid. Save the template again";
    const failed: [string, { record: TemplateRecord; problem: string }][] = [];
    for (const record of records.unverified()) {
      const spec = specOf(record);
      const isOwn = spec !== undefined && isListed(inLabelSyntax(spec.labels), this.#ownLabels());
      if (isOwn && (await records.problemOf(record)) !== undefined)
        failed.push([record.name, { record, problem }]);
    }
    return failed;
  }
}
