import { refusalOf } from "@pi-controller/feature/signing";
import type { AskingNode, StepContext } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { RecentMap, SingleTimer } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { lendTemplate } from "../node-procedures.ts";
import type { ClustersComponents } from "../ports.ts";
import {
  type PackedRevision,
  packedRevisionsSchema,
  TEMPLATE_QUESTION,
  type TemplateRecord,
  type TemplateReference,
  templateReferenceSchema,
} from "../records.ts";
import { digestOfSecret, hasSecrets } from "./packing.ts";
import type { TemplatePlacement, TemplateSettings } from "./template-placement.ts";

/** How long a node may fetch what was lent to it, and how long it keeps that in memory. */
const LOAN_MS = 300_000;
/** Short, so that another holder can be asked within the user's deadline. */
const LEND_WITHIN_MS = 2_500;
const MAX_LOANS = 4_096;
/** The steps that write a template's files, and the fields of their input that name it. */
const TEMPLATE_FIELDS = new Map([
  ["clusters.start", ["template"]],
  ["clusters.restore", ["template"]],
  ["clusters.join", ["template"]],
  ["clusters.set-template", ["from", "to"]],
]);

interface LoansComponents extends Pick<ClustersComponents, "calls" | "clock" | "nodes"> {
  readonly placement: TemplatePlacement;
  readonly settings: TemplateSettings;
}

/**
 * Gets a template's contents to a node that is not a holder: for a user's request, or for a step of a signed plan. Being in a
 * cluster is not enough, because any member can claim that.
 */
export class TemplateLoans {
  readonly #components: LoansComponents;
  /** When contents were lent, by their digest and the borrower, on the monotonic clock. */
  readonly #lentMs = new RecentMap<string, number>(MAX_LOANS);
  /** By the template's name. Never written to the disk. */
  readonly #borrowed = new Map<string, { readonly digest: string; readonly contents: PackedRevision[] }>();
  readonly #expiry: SingleTimer;

  constructor(components: LoansComponents) {
    this.#components = components;
    this.#expiry = new SingleTimer(components.clock, () => this.#borrowed.clear());
  }

  stop(): void {
    this.#expiry.cancel();
  }

  /** The current contents, if this node holds them or has borrowed them. */
  contentsOf(name: string): PackedRevision[] | undefined {
    const entry = this.#components.settings.get(name);
    const borrowed = this.#borrowed.get(name);
    return (
      entry?.secret ?? (borrowed?.digest === entry?.record.secretDigest ? borrowed?.contents : undefined)
    );
  }

  /** Borrows templates for a user's request, as far as their holders respond. @param cluster the one that the user is changing */
  async borrow(names: readonly string[], call: CallContext, cluster?: string): Promise<void> {
    await Promise.all([...new Set(names)].map((name) => this.#borrow(name, call, cluster)));
  }

  /** Borrows the contents of a lost edit. Nodes do not announce that they have kept those, so it asks one after the other. */
  async borrowLost(
    { name, secretDigest: digest }: TemplateRecord,
    call: CallContext,
  ): Promise<PackedRevision[] | undefined> {
    const { nodes, settings } = this.#components;
    if (digest === null) return undefined;
    let contents = settings.secretWith(name, digest);
    for (const node of nodes.all().filter((each) => each !== nodes.self && nodes.isAlive(each)))
      contents ??= await this.#borrowFrom({ node, digest }, call);
    return contents;
  }

  /** Fetches and stores the template of a running step, if a holder responds. */
  async fetchForStep(reference: TemplateReference, step: Pick<StepContext, "ask">): Promise<void> {
    const { placement, settings } = this.#components;
    const record = settings.get(reference.name)?.record;
    if (record === undefined || (await settings.keep(record, this.contentsOf(record.name)))) return;
    for (const node of placement.sourcesOf(record)) {
      const answer = await step.ask(node, TEMPLATE_QUESTION, reference).catch(() => undefined);
      if (await settings.keep(record, packedRevisionsSchema.safeParse(answer).data)) return;
    }
  }

  /** Handles `lendTemplate`. @throws MeshError PERMISSION_DENIED unless the user may read, save or roll out templates */
  lend(
    { borrowers, cluster, digest }: z.output<typeof lendTemplate.input>,
    { requester }: CallContext,
  ): null {
    const refusal = refusalOf(requester, {
      anyOf: [
        { verb: "get", resource: "k3s-releases" },
        { verb: "create", resource: "k3s-releases" },
        { verb: "create", resource: "clusters" },
        { verb: "update", resource: "clusters", ...(cluster !== undefined && { name: cluster }) },
      ],
    });
    if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
    for (const node of borrowers) this.#lentMs.set(digest + node, this.#components.clock.monotonic());
    return null;
  }

  /** Handles `templateContentsMethod`. @throws MeshError NOT_FOUND, PERMISSION_DENIED */
  contentsFor(digest: string, node: NodeId): PackedRevision[] {
    const { clock, settings } = this.#components;
    const secret = settings
      .all()
      .flatMap(({ lostSecrets = [], record, secret: current }) =>
        record.secretDigest === digest && current !== undefined
          ? [current]
          : lostSecrets.filter((lost) => digestOfSecret(lost) === digest),
      )[0];
    if (secret === undefined) throw notHeld();
    const isLent = clock.monotonic() - (this.#lentMs.get(digest + node) ?? -Infinity) < LOAN_MS;
    if (isLent || !hasSecrets(secret)) return secret;
    throw new MeshError(
      "PERMISSION_DENIED",
      "This template has secrets, and no user has requested it for that node",
    );
  }

  /** Handles `TEMPLATE_QUESTION`. @throws MeshError NOT_FOUND, PERMISSION_DENIED */
  contentsForStep({ name }: TemplateReference, { steps }: Pick<AskingNode, "steps">): PackedRevision[] {
    const entry = this.#components.settings.get(name);
    if (entry?.secret === undefined) throw notHeld();
    if (steps.some((step) => isUsedBy(step, entry.record))) return entry.secret;
    throw new MeshError("PERMISSION_DENIED", `The operation does not give that node the template ${name}`);
  }

  async #borrow(name: string, call: CallContext, cluster: string | undefined): Promise<void> {
    const { placement, settings } = this.#components;
    const record = settings.get(name)?.record;
    const digest = record?.secretDigest;
    if (!record || !digest) return;
    for (const node of placement.sourcesOf(record)) {
      if (this.contentsOf(name) !== undefined) break;
      const contents = await this.#borrowFrom({ node, digest, cluster }, call);
      if (contents !== undefined) this.#borrowed.set(name, { digest, contents });
    }
    if (this.#borrowed.has(name)) this.#expiry.set(LOAN_MS);
  }

  async #borrowFrom(
    loan: Omit<z.input<typeof lendTemplate.input>, "borrowers">,
    call: CallContext,
  ): Promise<PackedRevision[] | undefined> {
    const { nodes, placement } = this.#components;
    if (!(await this.#askToLend({ ...loan, borrowers: [nodes.self] }, call))) return undefined;
    const contents = await placement.fetch(loan.node, loan.digest).catch(() => undefined);
    return contents && digestOfSecret(contents) === loan.digest ? contents : undefined;
  }

  #askToLend(input: z.input<typeof lendTemplate.input>, call: CallContext): Promise<boolean> {
    return this.#components.calls.call(lendTemplate, input, { ...call, timeoutMs: LEND_WITHIN_MS }).then(
      () => true,
      () => false,
    );
  }
}

function isUsedBy({ action, input }: AskingNode["steps"][number], { revisions }: TemplateRecord): boolean {
  return (TEMPLATE_FIELDS.get(action) ?? []).some((field) => {
    const reference = templateReferenceSchema.safeParse(Reflect.get(input, field)).data;
    return reference !== undefined && revisions.includes(reference.revision);
  });
}

function notHeld(): MeshError {
  return new MeshError("NOT_FOUND", "This node does not have that template");
}
