import type { SignedRecord } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { type Edit, ResourceStore, type Wanted } from "@pi-controller/feature/resources";
import { type CallContext, demand, endDryRun } from "@pi-controller/procedures";
import { sleep } from "@pi-controller/runtime";
import { type Access, fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import {
  droppedEntries,
  ENTRY_KINDS,
  hasCommands,
  inLabelSyntax,
  nodeTemplates,
  selectorText,
  sequencesOf,
  type setTemplate,
  type Template,
  type TemplateSpec,
  whyNotRestorable,
} from "./contract/index.ts";
import { Follower } from "./follower.ts";
import { formerTemplates } from "./migrations/index.ts";
import type { TemplatesComponents } from "./ports.ts";
import { jobProblemsOf, labelProblemsOf, viewOf } from "./progress.ts";
import { instancesAt } from "./records.ts";
import { type LabelChange, labelsToSign } from "./targets.ts";

type Update = (before: TemplateSpec | undefined) => TemplateSpec;

const RUNNING_COMMANDS: Access = { verb: "create", resource: "job-execution" };

const MAX_CONTENT_LENGTH = 32 * 1024;

/** How long a change waits for the nodes that are up, before it answers that they are pending. */
const APPLIED_WITHIN_MS = 5_000;
const POLL_MS = 100;

/** The mesh's node templates. Labels choose a template's nodes, so none of those can refuse a save or hold it up. */
export class Templates {
  readonly store: ResourceStore<TemplateSpec, unknown>;
  readonly follower: Follower;
  readonly #components: TemplatesComponents;

  constructor(components: TemplatesComponents) {
    this.#components = components;
    this.store = new ResourceStore<TemplateSpec, unknown>(components, nodeTemplates, {
      check: (spec, _before, call) => this.#checked(spec, call),
      checkDeletion(spec, { requester }) {
        for (const [kind] of ENTRY_KINDS)
          if (spec[kind].length > 0) demand(requester, { verb: "delete", resource: kind });
      },
      // Otherwise a node would accept commands from a user who may run none, and whoever signed the template next would run them.
      rightsOf: (name, spec) => [
        { verb: spec ? "update" : "delete", resource: nodeTemplates.kind, name },
        ...(spec && hasCommands(spec) ? [RUNNING_COMMANDS] : []),
      ],
      // A new signature would make the nodes run what a thief has written.
      checkAuthor: async (edit) => {
        if (this.#hasCommands(edit) && (await this.store.log.problemOf(edit)) !== undefined) refuseCommands();
      },
      describe: (spec) =>
        `Node template ${spec.name} for ${selectorText(spec.labels)}${hasCommands(spec) ? ", which runs commands" : ""}`,
      signedRecords: (standard) => ({ list: async () => this.#guarded(await standard.list()) }),
      restorable: (spec, backup) =>
        backup?.suspects?.includes(spec.name) === true
          ? "A thief may have signed it. Review it, and save it again"
          : (whyNotRestorable(spec, this.store.find(spec.name)?.spec) ?? spec),
      whyUndoMayNotDelete(spec) {
        const dropped = droppedEntries(spec, { devices: [], rules: [] }).join(", ");
        return dropped === "" ? undefined : `Nodes would delete its ${dropped}. Delete the template instead`;
      },
      saveAgain: async (name, spec, call) => {
        if (spec === undefined) return this.store.edit(name, () => undefined, call);
        const { confirmed } = await this.#plan(name, () => spec, call);
        return this.#save(name, { update: () => spec, confirmed }, call);
      },
      backup: {
        stepTitle: "Restore template",
        signedKind: "node-template",
        // A restored node gets its labels without a signature. A replacement signs them itself.
        afterRestore: async (spec, { context, occasion }) => {
          if (occasion !== "replacement") await this.confirmLabels(spec, context);
        },
      },
      formerly: formerTemplates,
    });
    this.follower = new Follower(components, this.store);
  }

  list(): Template[] {
    return this.follower.onNodes
      .all()
      .map((wanted) => this.#viewOf(wanted))
      .filter(({ isDeleted, nodes }) => isDeleted === undefined || nodes.length > 0)
      .toSorted((one, other) => one.name.localeCompare(other.name, "en"));
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string, call: CallContext): Template {
    const template = this.list().find((each) => each.name === name);
    if (template === undefined) throw new MeshError("NOT_FOUND", `Node template ${name} not found`);
    call.tell?.({ revision: this.store.revisionOf(name) });
    return template;
  }

  problems(): Problem[] {
    const own = this.list().flatMap((template) => [...labelProblemsOf(template), ...jobProblemsOf(template)]);
    return [...this.follower.onNodes.problems(), ...own];
  }

  /** @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED, FAILED_PRECONDITION, RESOURCE_EXHAUSTED */
  async set(
    { dryRun, prune, ...request }: z.infer<typeof setTemplate.input>,
    call: CallContext,
  ): Promise<Template> {
    const { jobNodes = [], name } = request;
    // An undo or a restore may name nodes that have left since.
    const stranger = jobNodes.findIndex((node) => !this.#components.nodes.all().includes(node));
    if (stranger !== -1)
      throw fieldError("Invalid template", `jobNodes[${stranger}]`, "must be a member of the mesh");
    const update = (before: TemplateSpec | undefined): TemplateSpec => {
      if (prune !== true) refuseDeletions(before, request);
      return request;
    };
    const { confirmed, spec } = await this.#plan(name, update, call);
    if (dryRun) return this.#preview(spec, confirmed);
    await this.#save(name, { update, confirmed }, call);
    return this.#onceApplied(name, call, confirmed);
  }

  /** Repeating it lets a user with more rights finish a deletion that has failed. @throws MeshError NOT_FOUND, PERMISSION_DENIED */
  async delete(name: string, call: CallContext): Promise<Template> {
    this.get(name, call);
    await this.store.edit(name, () => undefined, call, { isRenewed: true });
    return this.#onceApplied(name, call);
  }

  /** Signs the template's labels that nodes list. @param among all nodes by default @throws MeshError PERMISSION_DENIED */
  async confirmLabels(spec: TemplateSpec, call: CallContext, among?: readonly NodeId[]): Promise<void> {
    await this.#confirm(this.#labelsToConfirm(spec, call, among), call);
  }

  /** A description does not show the commands, so nobody can sign those of an edit that any member may have written. */
  #guarded(records: readonly SignedRecord[]): SignedRecord[] {
    const unverified = this.store.log.unverified().filter((edit) => this.#hasCommands(edit));
    const keep = async (): Promise<void> => refuseCommands();
    return records.map((record) =>
      unverified.some(({ digest }) => digest === record.digest) ? { ...record, keep } : record,
    );
  }

  #hasCommands(edit: Edit): boolean {
    return hasCommands(this.store.specWith(edit) ?? { devices: [] });
  }

  /** Changes nothing, so that no label is confirmed for a template that would be refused, or that the caller cannot sign. */
  async #plan(name: string, update: Update, call: CallContext) {
    const spec = (await this.store.check(name, update, call)) as TemplateSpec;
    await this.store.prepare(spec, call);
    return { spec, confirmed: this.#labelsToConfirm(spec, call) };
  }

  async #save(
    name: string,
    { confirmed, update }: { readonly confirmed: readonly LabelChange[]; readonly update: Update },
    call: CallContext,
  ): Promise<void> {
    endDryRun(call);
    // The labels come first, or a node would stop its outputs until they have arrived.
    await this.#confirm(confirmed, call);
    await this.store.edit(name, update, call, this.#isSettled(name, call) ? {} : { isRenewed: true });
  }

  /** Whether saving it unchanged would neither give its rules a new author nor have a node try again. It then keeps its revision. */
  #isSettled(name: string, { requester }: CallContext): boolean {
    const { onNodes } = this.follower;
    const wanted = onNodes.wanted(name);
    return wanted?.edit.changedBy === requester.userName && onNodes.waitingFor(wanted).length === 0;
  }

  async #checked(request: TemplateSpec, { requester }: CallContext): Promise<TemplateSpec> {
    const { devices, rules } = this.#components;
    for (const [kind] of ENTRY_KINDS) {
      const names = request[kind].map(({ name }) => name);
      const index = names.findIndex((name, at) => names.indexOf(name) !== at);
      if (index !== -1)
        throw fieldError("Invalid template", `${kind}[${index}].name`, `${names[index]} is used twice`);
      if (names.length > 0) demand(requester, { verb: "create", resource: kind });
    }
    const { entries, infos } = await (await devices()).check(
      request.devices,
      sequencesOf(request),
      requester,
    );
    const spec = {
      ...request,
      devices: entries,
      rules: await (await rules()).check(request.rules, infos, requester),
    };
    if (JSON.stringify(spec).length <= MAX_CONTENT_LENGTH) return spec;
    throw new MeshError("RESOURCE_EXHAUSTED", `A template can have at most ${MAX_CONTENT_LENGTH} characters`);
  }

  /** Whoever saves a template confirms the nodes that the roster lists for it, as for an app. @throws MeshError PERMISSION_DENIED */
  #labelsToConfirm(spec: TemplateSpec, { requester }: CallContext, among?: readonly NodeId[]): LabelChange[] {
    const { documents, labels, nodes } = this.#components;
    const selector = inLabelSyntax(spec.labels);
    return (among ?? nodes.all()).flatMap((node) => {
      const isFollowing = instancesAt(documents, node, spec.name) !== undefined;
      const unsigned = labelsToSign(selector, labels.labelsOf(node), isFollowing);
      if (unsigned.length > 0) demand(requester, { verb: "update", resource: "nodes", name: node });
      return unsigned.map(([key, value]) => ({ node, key, value }));
    });
  }

  async #confirm(confirmed: readonly LabelChange[], call: CallContext): Promise<void> {
    for (const [node, changes] of Map.groupBy(confirmed, (change) => change.node)) {
      const labels = Object.fromEntries(changes.map(({ key, value }) => [key, value]));
      await this.#components.labels.confirm(node, { labels }, call);
    }
  }

  #viewOf(wanted: Wanted<TemplateSpec>, confirmed: readonly LabelChange[] = []): Template {
    const statusAt = (node: NodeId) => this.follower.onNodes.statusAt(node, wanted);
    const view = viewOf(this.#components, { name: wanted.id, spec: wanted.spec, statusAt, confirmed });
    return wanted.edit.content === null ? { ...view, isDeleted: true } : view;
  }

  /** Every node that has it, or would get it, is pending. */
  #preview(spec: TemplateSpec, confirmed: readonly LabelChange[]): Template {
    const { name } = spec;
    const targets = this.follower.nodesOf(spec);
    const isConcerned = (node: NodeId) =>
      targets.includes(node) || instancesAt(this.#components.documents, node, name) !== undefined;
    const statusAt = (node: NodeId) => ({ state: isConcerned(node) ? "pending" : "applied" }) as const;
    return viewOf(this.#components, { name, spec, statusAt, confirmed });
  }

  async #onceApplied(
    name: string,
    call: CallContext,
    confirmed: readonly LabelChange[] = [],
  ): Promise<Template> {
    const { clock, nodes } = this.#components;
    const deadlineMs = clock.monotonic() + Math.min(APPLIED_WITHIN_MS, call.timeoutMs / 2);
    const wanted = this.follower.onNodes.wanted(name) as Wanted<TemplateSpec>;
    for (;;) {
      const view = this.#viewOf(wanted, confirmed);
      const isAwaited = view.nodes.some(({ node, state }) => state === "pending" && nodes.isAlive(node));
      if (!isAwaited || clock.monotonic() >= deadlineMs) {
        call.tell?.({ isPending: view.nodes.some(({ state }) => state === "pending") });
        return view;
      }
      await sleep(clock, POLL_MS);
    }
  }
}

/** @throws MeshError INVALID_ARGUMENT naming `prune` */
function refuseDeletions(before: TemplateSpec | undefined, after: TemplateSpec): void {
  const dropped = droppedEntries(before, after).join(", ");
  if (dropped === "") return;
  const message = `nodes would delete its ${dropped}. Include every entry, or confirm with prune`;
  throw fieldError("Template not saved", "prune", message);
}

function refuseCommands(): never {
  throw new MeshError(
    "FAILED_PRECONDITION",
    "That version of the template has commands without a valid signature. Read them, and save it yourself",
  );
}
