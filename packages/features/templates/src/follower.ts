import { isDeepStrictEqual } from "node:util";
import { isUnreadable, OnNodes, type ResourceStore, type Wanted } from "@pi-controller/feature/resources";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { abortable, Reconciler, type Service, Subscriptions, unlessLate } from "@pi-controller/runtime";
import { type Labels, labelsSchema, type NodeId, toNodeName } from "@pi-controller/schema";
import * as z from "zod";
import { Applier, type ApplierComponents, type Kind } from "./applier.ts";
import { hasCommands, inLabelSyntax, MAX_ENTRY_NAME_LENGTH, type TemplateSpec } from "./contract/index.ts";
import { prefixAmong } from "./names.ts";
import type { TemplatesComponents } from "./ports.ts";
import { instancesAt, instancesCollection, madeInstanceSchema } from "./records.ts";
import { follows, isExcluded, isListed, type NodeLabels } from "./targets.ts";

type Template = Wanted<TemplateSpec>;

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
  /** Set once a version has had a device with a command. Until then, the node loads no scheduler for it. */
  hadCommands: z.literal(true).optional(),
});
type Followed = z.infer<typeof followedSchema>;
export const followedFormat = stateMap(followedSchema);

const NOTHING = { devices: [], rules: [] };

const MAX_PREFIX_LENGTH = 62 - MAX_ENTRY_NAME_LENGTH;

/** A disk that hangs must not keep a freezer off. */
const CATCH_UP_WITHIN_MS = 30_000;

/** What `OnNodes` gets as the revision of a template's instances. They have none, since each node names its own. */
const HELD = "instances";

/** Applies the templates that are for this node, and publishes what they have made. */
export class Follower implements Service {
  readonly name = "node templates";
  readonly onNodes: OnNodes<TemplateSpec>;
  readonly #components: TemplatesComponents;
  readonly #file: StateMap<Followed>;
  /** By template: the instances that differed from it after the last pass. */
  readonly #edited = new Map<string, string[]>();
  /** Not part of a pass, because a write to the document can wait for other nodes, and outputs wait for a pass. */
  readonly #publisher: Reconciler;
  readonly #subscriptions = new Subscriptions();
  readonly #started = Promise.withResolvers<void>();
  readonly #stopped = new AbortController();
  #cardLabels: Labels = {};
  #isObservingNode = false;
  #haveRulesStarted = false;

  constructor(components: TemplatesComponents, store: ResourceStore<TemplateSpec, unknown>) {
    this.#components = components;
    this.#file = components.state.open("instances", followedFormat);
    this.onNodes = new OnNodes(store, {
      nodesOf: (spec) => this.nodesOf(spec),
      heldAt: (node, name) => (this.#isFollowing(node, name) ? HELD : undefined),
      apply: (template) => this.#apply(template).finally(() => this.#publisher.trigger()),
    });
    this.#publisher = new Reconciler(components, {
      pass: () => this.#publish(),
      failureMessage: "Could not publish what the node templates have made on this node",
    });
  }

  async start(): Promise<void> {
    const { cardLabels, labels } = this.#components;
    const retry = () => this.onNodes.retry();
    try {
      // The node starts even if the file is unreadable. That is logged and listed as a problem, and the templates wait.
      await this.#file.load().catch(() => undefined);
      this.#cardLabels = inLabelSyntax(await cardLabels());
      this.#subscriptions.add(labels.observe(retry), this.#file.onReadable(retry));
      await this.onNodes.start();
    } finally {
      this.#started.resolve();
    }
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#publisher.stop();
    this.#stopped.abort();
    await this.onNodes.stop();
  }

  /** The nodes that are to follow it. Only a node itself knows the labels on its card, so for the others this is an estimate. */
  nodesOf(spec: TemplateSpec): NodeId[] {
    const { labels, nodes } = this.#components;
    const selector = inLabelSyntax(spec.labels);
    return nodes.all().filter((node) => {
      if (node === nodes.self && !this.#file.isUnreadable) return this.#isForThisNode(spec);
      const known = labels.labelsOf(node);
      return this.#isFollowing(node, spec.name)
        ? !isExcluded(selector, known)
        : follows(selector, known, undefined);
    });
  }

  /** Stops the rules that have changed while this node was off, and adds new blocks. Never rejects: a later pass reports any failure. */
  async prepare(): Promise<void> {
    // Rules start first, and so can ask before this feature runs.
    await this.#started.promise;
    if (this.#file.isUnreadable || this.#file.values().length === 0) return;
    await this.onNodes.store.log.adopt().catch(() => undefined);
    await this.#components.labels.adopt().catch(() => undefined);
    for (const template of this.onNodes.all()) {
      const followed = this.#file.get(template.id);
      if (followed?.selector === undefined || isUnreadable(template) || this.#haveRulesStarted) continue;
      await this.#change(template, followed, async (applier) => {
        await applier.prepare(this.#wanted(template) ?? NOTHING, followed.prefix);
        return {};
      }).catch(() => undefined);
    }
  }

  /** Resolves once this node has tried the templates that it knows by now, or at once if none has made the device. Never rejects. */
  async catchUp(device: string): Promise<void> {
    const { clock, state } = this.#components;
    if (!state.exists("instances")) return;
    await this.#started.promise;
    if (this.#file.isUnreadable || this.#ownerOf("devices", device) === undefined) return;
    const tried = abortable(this.onNodes.catchUp(), this.#stopped.signal).catch(() => undefined);
    await unlessLate(clock, CATCH_UP_WITHIN_MS, tried, async () => undefined);
  }

  #isFollowing(node: NodeId, name: string): boolean {
    const { documents, nodes } = this.#components;
    const isStored =
      node === nodes.self && !this.#file.isUnreadable && this.#file.get(name)?.selector !== undefined;
    return isStored || instancesAt(documents, node, name) !== undefined;
  }

  #ownLabels(): NodeLabels {
    const own = this.#components.labels.labelsOf(this.#components.nodes.self);
    return { ...own, first: { ...this.#cardLabels, ...own.first } };
  }

  #isForThisNode({ labels, name }: TemplateSpec): boolean {
    return follows(inLabelSyntax(labels), this.#ownLabels(), this.#file.get(name)?.selector);
  }

  /** @returns undefined unless this node is to follow it */
  #wanted({ spec }: Template): TemplateSpec | undefined {
    return spec && this.#isForThisNode(spec) ? spec : undefined;
  }

  /** See `NodeBehaviour.apply`. */
  async #apply(template: Template): Promise<typeof HELD | null | undefined> {
    const { isTakingOver, labels, rulesStarted } = this.#components;
    await this.#file.load();
    this.#observeNode();
    // Changing an output waits for the rules, which wait for `prepare`.
    await abortable(rulesStarted(), this.#stopped.signal);
    this.#haveRulesStarted = true;
    // A template is saved after the labels that it rests on.
    await labels.adopt();
    const [spec, before] = [this.#wanted(template), this.#file.get(template.id)];
    if (spec === undefined) {
      if (before?.selector !== undefined) await this.#leave(template, before);
      return null;
    }
    // The replacement brings the old node's instances along, with their history.
    if (before?.selector === undefined && isTakingOver()) return undefined;
    await this.#follow(template, spec, before);
    return HELD;
  }

  /** Observing the devices has a cost, so it begins with the first template for this node. */
  #observeNode(): void {
    if (this.#isObservingNode) return;
    this.#isObservingNode = true;
    this.#subscriptions.add(this.#components.observeNode(() => this.onNodes.retry()));
  }

  async #follow(template: Template, spec: TemplateSpec, before: Followed | undefined): Promise<void> {
    const { signature } = template.edit;
    const prefix = before?.prefix ?? (await this.#newPrefix(spec));
    const commands = hasCommands(spec) && { hadCommands: true as const };
    const followed = {
      devices: [],
      rules: [],
      ...before,
      ...commands,
      prefix,
      selector: inLabelSyntax(spec.labels),
    };
    await this.#change(template, followed, async (applier) => {
      const isSignedAnew = followed.signature !== signature;
      // Whoever has removed a label expects the node to delete nothing, even if that change could not be signed.
      const onlyStops = !isListed(followed.selector, this.#ownLabels());
      try {
        this.#edited.set(template.id, await applier.apply(spec, prefix, { isSignedAnew, onlyStops }));
      } finally {
        const mayRun = this.#mayRunCommands(spec);
        if (followed.hadCommands) await applier.runCommands(mayRun ? spec : undefined, prefix);
      }
      return { signature };
    });
  }

  /** Only the deletion of the template deletes anything, because taking a label away does not ask for that. */
  async #leave(template: Template, followed: Followed): Promise<void> {
    await this.#change(template, followed, async (applier) => {
      try {
        if (template.edit.content === null) await applier.apply(NOTHING, followed.prefix);
        else await applier.release();
      } finally {
        // Last, because an output needs its command to go off. After a failure, a block may still need that of its sensor.
        const mayRun = template.spec === undefined || this.#mayRunCommands(template.spec);
        if (followed.hadCommands) await applier.runCommands(mayRun ? NOTHING : undefined, followed.prefix);
      }
      return { selector: undefined };
    });
  }

  #mayRunCommands({ jobNodes }: TemplateSpec): boolean {
    return jobNodes?.includes(this.#components.nodes.self) === true;
  }

  /** Stores what has been made even if `work` fails. @param work returns what else to store if it succeeds */
  async #change(
    template: Template,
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
      if (!isDeepStrictEqual(after, this.#file.get(template.id))) await this.#file.set(template.id, after);
    };
    try {
      const hasApplied = followed.signature !== undefined;
      result = await work(await this.#applierFor(template, { adoptedRules, hasApplied, made, store }));
    } finally {
      await store();
    }
  }

  async #applierFor(
    { edit: { digest, signature }, id: template }: Template,
    memory: Pick<ApplierComponents, "adoptedRules" | "hasApplied" | "made" | "store">,
  ): Promise<Applier> {
    const { devices, evidence, rules } = this.#components;
    const ownerOf = (kind: Kind, name: string) => this.#ownerOf(kind, name, template);
    const author = async () => ({
      requester: await evidence.verifyIntent(signature, digest, { isLasting: true }),
      signature,
      template,
    });
    return new Applier({
      devices: await devices(),
      rules: await rules(),
      ...memory,
      template,
      author,
      signature,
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

  /** The writes begin together, so that they all precede this node's report. */
  async #publish(): Promise<void> {
    if (this.#file.isUnreadable) return;
    const published = this.#components.documents.own.collection(instancesCollection);
    const writes = this.onNodes.all().map(async ({ id: name }) => {
      const followed = this.#file.get(name);
      const edited = this.#edited.get(name) ?? [];
      const instances = followed?.selector && {
        devices: followed.devices.map((each) => each.name),
        rules: followed.rules.map((each) => each.name),
        ...(edited.length > 0 && { edited }),
      };
      if (isDeepStrictEqual(instances, published.get(name))) return;
      await (instances === undefined ? published.delete(name) : published.put(name, instances));
    });
    await Promise.all(writes);
  }
}
