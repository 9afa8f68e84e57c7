import type { FeatureContext } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { digestOfSecret, newSalt, type SealedData } from "@pi-controller/feature/secrets";
import { askPeer } from "@pi-controller/mesh";
import type { AskingNode, StepContext } from "@pi-controller/operations";
import { type CallContext, requireRevision } from "@pi-controller/procedures";
import { didYouMean, SerialQueue, type Service, SingleTimer } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { TemplateSummary } from "../contract/index.ts";
import {
  redactedTemplateMethod,
  sealedTemplateMethod,
  TEMPLATE_QUESTION,
  type TemplateReference,
  templateReferenceSchema,
} from "../records.ts";
import { builtInTemplates } from "./built-in.ts";
import { hasSecrets, pack, redacted, unpack } from "./packing.ts";
import { revisionIn, textOf } from "./revision-text.ts";
import { sealRevision } from "./sealed-revisions.ts";
import type { Template } from "./template.ts";
import type { NamedTemplate } from "./template-file.ts";
import { unavailableTemplate } from "./template-problems.ts";
import type { Reader, TemplateRecords } from "./template-records.ts";

/** A holder has all templates in memory, compressed. Manifests shrink to about a tenth. */
const MAX_STORED_BYTES = 4 * 1024 ** 2;
/** How long a node that is no holder keeps what it has fetched in memory. */
const CACHE_MS = 300_000;
const TRANSFER = { timeoutMs: 30_000 } as const;
/** The steps that write a template's files, and the fields of their input that name it. */
const TEMPLATE_FIELDS = new Map([
  ["clusters.start", ["template"]],
  ["clusters.restore", ["template"]],
  ["clusters.join", ["template"]],
  ["clusters.set-template", ["from", "to"]],
]);

type Components = Pick<FeatureContext, "clock" | "logger" | "network" | "nodes">;

/** A template's contents at one time. */
export interface Revision extends TemplateReference {
  readonly template: Template;
}

/** Reads and saves templates with their contents, also on a node that does not hold them. */
export class TemplateStore implements Service {
  readonly name = "contents of cluster templates";
  /** For callers that read a template and then save it. */
  readonly changes = new SerialQueue();
  readonly #components: Components;
  readonly #records: TemplateRecords;
  /** Texts by revision. They are never written to the disk. */
  readonly #fetched = new Map<string, string>();
  readonly #expiry: SingleTimer;

  constructor(components: Components, records: TemplateRecords) {
    this.#components = components;
    this.#records = records;
    this.#expiry = new SingleTimer(components.clock, () => this.#fetched.clear());
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    this.#expiry.cancel();
  }

  /** For entity tags. Unlike the revision of the contents, it also changes with the description. */
  recordRevisionOf(name: string): string {
    return this.#records.resources.revisionOf(name);
  }

  /** @throws MeshError FAILED_PRECONDITION if the caller has read another `recordRevisionOf` */
  requireRevision(name: string, call: CallContext): void {
    requireRevision(this.recordRevisionOf(name), `The cluster template ${name}`, call);
  }

  /** The built-in templates, then the others by name. */
  all(): readonly Omit<TemplateSummary, "clusters">[] {
    const builtIn = builtInTemplates.map(({ description, name, revision }) => ({
      ...{ description, name, revision },
      ...{ updatedAt: null, updatedBy: null },
    }));
    const stored = this.#records.resources.all().map(({ changedAt, changedBy, name, spec }) => ({
      ...{ description: spec.description, name, revision: spec.revisions[0] ?? "" },
      ...{ updatedAt: changedAt, updatedBy: changedBy },
    }));
    return [...builtIn, ...stored];
  }

  /** @throws MeshError NOT_FOUND */
  summaryOf(name: string): Omit<TemplateSummary, "clusters"> {
    const all = this.all();
    const summary = all.find((each) => each.name === name);
    if (summary !== undefined) return summary;
    const hint = didYouMean(
      name,
      all.map((each) => each.name),
    );
    throw new MeshError("NOT_FOUND", `There is no cluster template called ${name}.${hint}`);
  }

  /** @throws MeshError NOT_FOUND; UNAVAILABLE if this node neither holds its contents nor has fetched them */
  latest(name: string): Revision {
    const summary = this.summaryOf(name);
    const found = this.find(summary);
    if (found !== undefined) return found;
    const holders = this.#holdersOf(summary).map((node) => this.#components.nodes.nameOf(node));
    const which = holders.join(" or ") || "a node that has it";
    throw new MeshError(
      "UNAVAILABLE",
      `This node could not get the template ${name}: make sure that ${which} is up, and try again`,
    );
  }

  /** @returns contents that have this hash, and that an admin has signed under this name; undefined if this node has none */
  find({ name, revision }: TemplateReference): Revision | undefined {
    const builtIn = builtInTemplates.find((each) => each.name === name && each.revision === revision);
    if (builtIn !== undefined) return builtIn;
    const text = this.#revisionsOf(name).includes(revision) ? this.#textOf(revision) : undefined;
    return text === undefined ? undefined : { name, revision, template: unpack(revisionIn(text).packed) };
  }

  /** Whether a member may still have this revision, even if this node cannot verify it. Holders count while they are down. */
  mayBeHeld(reference: TemplateReference): boolean {
    return this.#records.resources.isContested(reference.name) || this.#holdersOf(reference).length > 0;
  }

  problems(): Problem[] {
    return this.all()
      .filter(
        ({ revision, updatedAt }) => updatedAt !== null && this.#records.sourcesOf(revision).length === 0,
      )
      .map((summary) => unavailableTemplate(summary.name, this.#holdersOf(summary)));
  }

  /** Fetches templates for a user's request, as far as their holders respond. @param cluster the one that the user is changing */
  async fetch(names: readonly string[], call: CallContext, cluster?: string): Promise<void> {
    const { secrets } = this.#records;
    const readerAt = async (node: NodeId): Promise<Reader> => ({
      evidence: await call.evidence(node),
      cluster,
    });
    const revisions = [...new Set(names)].flatMap((name) => this.#revisionsOf(name));
    const fetches = revisions
      .filter((revision) => this.#textOf(revision) === undefined)
      .map((revision) =>
        secrets.fetch(revision, this.#records.sourcesOf(revision), readerAt).then(
          ({ text }) => this.#cache(revision, text),
          (error: unknown) => this.#components.logger.debug({ error }, "Could not fetch a cluster template"),
        ),
      );
    await Promise.all(fetches);
  }

  /** Fetches and stores the template of a running step, if a holder responds. */
  async fetchForStep(reference: TemplateReference, step: Pick<StepContext, "ask">): Promise<void> {
    const { resources, secrets } = this.#records;
    const { name, revision } = reference;
    await resources.log.adopt();
    if (!this.#revisionsOf(name).includes(revision) || secrets.get(revision) !== undefined) return;
    for (const node of this.#records.sourcesOf(revision)) {
      if (this.#fetched.has(revision)) break;
      const text = await step.ask(node, TEMPLATE_QUESTION, reference).catch(() => undefined);
      if (typeof text === "string" && digestOfSecret(text) === revision) this.#cache(revision, text);
    }
    const text = this.#fetched.get(revision);
    if (text !== undefined) await secrets.keep({ text });
  }

  /** Answers `TEMPLATE_QUESTION`. @throws MeshError NOT_FOUND, PERMISSION_DENIED */
  textForStep({ name, revision }: TemplateReference, { steps }: Pick<AskingNode, "steps">): string {
    const secret = this.#records.secrets.get(revision);
    if (secret === undefined) throw new MeshError("NOT_FOUND", "This node does not have that template");
    const named = steps.flatMap(({ action, input }) =>
      (TEMPLATE_FIELDS.get(action) ?? []).map((field) => Reflect.get(input, field) as unknown),
    );
    if (named.some((each) => templateReferenceSchema.safeParse(each).data?.revision === revision))
      return secret.text;
    throw new MeshError("PERMISSION_DENIED", `The operation does not give that node the template ${name}`);
  }

  /**
   * Signs and stores a template.
   *
   * @param options.isSame whether only the description changes, so that clusters stay current
   * @throws MeshError RESOURCE_EXHAUSTED; as `ResourceStore.edit`
   */
  async save(
    { description, name, template }: NamedTemplate,
    { isSame }: { readonly isSame: boolean },
    call: CallContext,
  ): Promise<void> {
    const { resources, secrets } = this.#records;
    if (isSame) return resources.save({ name, description, revisions: [...this.#revisionsOf(name)] }, call);
    const text = textOf({ salt: newSalt(), packed: await pack(template) });
    const revisions = this.#records.withNeeded(name, [digestOfSecret(text)]);
    const others = resources.all().flatMap(({ spec }) => (spec.name === name ? [] : spec.revisions));
    if (
      [...others, ...revisions].reduce((sum, each) => sum + secrets.lengthOf(each), text.length) >
      MAX_STORED_BYTES
    ) {
      const limit = `${MAX_STORED_BYTES / 1024 ** 2} MiB`;
      const message = `All templates together may take ${limit} when compressed: delete one, or use fewer manifests`;
      throw new MeshError("RESOURCE_EXHAUSTED", message);
    }
    await secrets.add({ text }, () => resources.save({ name, description, revisions }, call));
  }

  /** @throws MeshError as `ResourceStore.delete` */
  delete(name: string, call: CallContext): Promise<void> {
    return this.#records.resources.delete(name, call);
  }

  /** @returns a revision without its secrets, packed; null if this node lacks it */
  async findRedacted(reference: TemplateReference): Promise<string | null> {
    const found = this.find(reference);
    return found === undefined ? null : pack(redacted(found.template));
  }

  /** Like `findRedacted`, but also asks the holders. No signature covers their answer. */
  async fetchRedacted({ name, revision }: TemplateReference): Promise<string | null> {
    const { network } = this.#components;
    let packed = await this.findRedacted({ name, revision });
    for (const node of this.#records.sourcesOf(revision)) {
      packed ??= await askPeer(network, node, redactedTemplateMethod, { name, revision }, TRANSFER)
        .then((answer) => (answer === null ? null : pack(redacted(unpack(answer)))))
        .catch(() => null);
    }
    return packed;
  }

  /** A revision with its secrets, which only the emergency kit or an admin's password opens. */
  findSealed({ revision }: TemplateReference): SealedData | null {
    const secret = this.#records.secrets.get(revision);
    const held = secret && revisionIn(secret.text);
    return held && hasSecrets(unpack(held.packed)) ? sealRevision(held) : null;
  }

  /** Like `findSealed`, but asks the holders if this node is not one. */
  async fetchSealed({ name, revision }: TemplateReference): Promise<SealedData | null> {
    const { network } = this.#components;
    if (this.#records.secrets.get(revision) !== undefined) return this.findSealed({ name, revision });
    let sealed: SealedData | null = null;
    for (const node of this.#records.sourcesOf(revision))
      sealed ??= await askPeer(network, node, sealedTemplateMethod, { name, revision }, TRANSFER).catch(
        () => null,
      );
    return sealed;
  }

  #revisionsOf(name: string): readonly string[] {
    return this.#records.resources.find(name)?.spec.revisions ?? [];
  }

  #holdersOf({ revision }: TemplateReference): readonly NodeId[] {
    return this.#records.secrets.holdersOf(revision);
  }

  #textOf(revision: string): string | undefined {
    return this.#records.secrets.get(revision)?.text ?? this.#fetched.get(revision);
  }

  #cache(revision: string, text: string): void {
    this.#fetched.set(revision, text);
    this.#expiry.set(CACHE_MS);
  }
}
