import { NodeStatuses } from "@pi-controller/feature/node-status";
import type { Problem } from "@pi-controller/feature/problems";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { type CallContext, demand, endDryRun } from "@pi-controller/procedures";
import { SerialQueue, type Service, Subscriptions, sleep } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  deleteTemplate,
  droppedEntries,
  inLabelSyntax,
  MAX_TEMPLATES,
  selectorText,
  setTemplate,
  type Template,
  type TemplateSpec,
  whyNotRestorable,
} from "./contract/index.ts";
import { Follower } from "./follower.ts";
import type { TemplatesComponents } from "./ports.ts";
import { type ProgressComponents, problemsOf, viewOf } from "./progress.ts";
import {
  instancesCollection,
  MAX_CONTENT_LENGTH,
  type TemplateRecord,
  templateRecordSchema,
  templatesCollection,
} from "./records.ts";
import { type LabelChange, labelsToSign } from "./targets.ts";
import { digestOf, sequencesOf, specOf } from "./template.ts";

export const templatesFormat = stateMap(templateRecordSchema);

/** How long a change waits for the nodes that are up, before it answers that they are pending. */
const APPLIED_WITHIN_MS = 5_000;
const POLL_MS = 100;

/** The mesh's node templates. It is loaded once there is one. See the README. */
export class Templates implements Service {
  readonly name = "node templates";
  readonly records: VersionedCollection<TemplateRecord>;
  readonly #components: TemplatesComponents & ProgressComponents;
  readonly #file: StateMap<TemplateRecord>;
  readonly #follower: Follower;
  readonly #writes = new SerialQueue();
  readonly #subscriptions = new Subscriptions();

  constructor(components: TemplatesComponents) {
    const { calls, state } = components;
    const follow = (): void => this.#follower.trigger();
    this.#file = state.open("templates", templatesFormat);
    const statuses = new NodeStatuses(components, templatesCollection);
    this.#components = { ...components, statuses };
    this.records = new VersionedCollection(components, {
      kind: "node-template",
      collection: templatesCollection,
      copy: ownCopyIn(this.#file),
      digestOf,
      keyOf: ({ name }) => name,
      rightsOf: ({ content, name }) => [
        { verb: content === null ? "delete" : "update", resource: "node-templates", name },
      ],
      describe: (record) =>
        record.content === null
          ? `Deletion of the node template ${record.name}`
          : `Node template ${record.name} for ${selectorText(specOf(record)?.labels ?? {})}`,
      isDeletion: ({ content }) => content === null,
      removerOf:
        ({ name }) =>
        (call) =>
          calls.call(deleteTemplate, { name }, call),
      conflicts: {
        contentOf: (record) => specOf(record) ?? {},
        pageOf: () => "templates",
        restorerOf(lost, current) {
          const spec = specOf(lost);
          if (spec === undefined) return undefined;
          return whyNotRestorable(spec, specOf(current)) ?? ((call) => calls.call(setTemplate, spec, call));
        },
      },
      onReconciled: async () => follow(),
    });
    this.#follower = new Follower({
      ...components,
      accepted: () => this.#file.values(),
      records: this.records,
      statuses,
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    await this.records.start();
    const follow = (): void => this.#follower.trigger();
    this.#subscriptions.add(this.#components.observeNode(follow), this.#components.labels.observe(follow));
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#follower.stop();
    await this.records.stop();
  }

  /** See `Follower.prepare`. */
  async prepare(): Promise<void> {
    await this.records.adopt();
    await this.#follower.prepare();
  }

  /** See `Follower.catchUp`. */
  async catchUp(device: string): Promise<void> {
    await this.records.adopt();
    await this.#follower.catchUp(device);
  }

  specs(): TemplateSpec[] {
    return this.#file.values().flatMap((record) => specOf(record) ?? []);
  }

  list(): Template[] {
    return this.#file
      .values()
      .map((record) => viewOf(this.#components, record))
      .filter(({ isDeleted, nodes }) => isDeleted === undefined || nodes.length > 0)
      .toSorted((one, other) => one.name.localeCompare(other.name, "en"));
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string, call: CallContext): Template {
    const template = this.list().find((each) => each.name === name);
    if (template === undefined) throw new MeshError("NOT_FOUND", `Node template ${name} not found`);
    call.tell?.({ revision: this.records.revisionOf(name) });
    return template;
  }

  problems(): Problem[] {
    return this.list().flatMap(problemsOf);
  }

  /** @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED, FAILED_PRECONDITION, RESOURCE_EXHAUSTED */
  async set(
    { dryRun, prune, ...request }: z.infer<typeof setTemplate.input>,
    call: CallContext,
  ): Promise<Template> {
    const { name } = request;
    if (prune !== true) this.#refuseDeletions(request, call);
    const content = JSON.stringify(await this.#checked(request, call));
    if (content.length > MAX_CONTENT_LENGTH)
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `A template can have at most ${MAX_CONTENT_LENGTH} characters`,
      );
    const [record, confirmed] = await this.#writes.run(async () => {
      if (this.specs().filter((each) => each.name !== name).length >= MAX_TEMPLATES)
        throw new MeshError("RESOURCE_EXHAUSTED", `A mesh can have at most ${MAX_TEMPLATES} node templates`);
      const changes = this.#unsignedLabels(request);
      for (const { node } of changes)
        demand(call.requester, { verb: "update", resource: "nodes", name: node });
      const signed = await this.#sign({ name, content }, call);
      return [dryRun ? signed : await this.#store(signed, changes, call), changes] as const;
    });
    return dryRun ? viewOf(this.#components, record, confirmed) : this.#onceApplied(record, call, confirmed);
  }

  /** Repeating it lets a user with more rights finish a deletion that has failed. @throws MeshError NOT_FOUND, PERMISSION_DENIED */
  async delete(name: string, call: CallContext): Promise<Template> {
    const { devices, rules } = this.get(name, call);
    if (devices.length > 0) demand(call.requester, { verb: "delete", resource: "devices" });
    if (rules.length > 0) demand(call.requester, { verb: "delete", resource: "rules" });
    return this.#onceApplied(
      await this.#writes.run(async () =>
        this.#store(await this.#sign({ name, content: null }, call), [], call),
      ),
      call,
    );
  }

  #refuseDeletions(request: TemplateSpec, call: CallContext): void {
    const { name } = request;
    const before = this.specs().find((each) => each.name === name);
    const dropped = droppedEntries(before, request).join(", ");
    if (dropped === "") return;
    // An outdated form lacks the entries that others have added. Its user needs to hear of their edit instead.
    this.records.requireRevision(name, `The node template ${name}`, call);
    const message = `nodes would delete its ${dropped}. Include every entry, or confirm with prune`;
    throw fieldError("Template not saved", "prune", message);
  }

  async #checked(request: TemplateSpec, { requester }: CallContext): Promise<TemplateSpec> {
    const { devices, rules } = this.#components;
    for (const kind of ["devices", "rules"] as const) {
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
    return {
      ...request,
      devices: entries,
      rules: await (await rules()).check(request.rules, infos, requester),
    };
  }

  /** Whoever saves a template confirms the nodes that the roster lists for it, as for an app. */
  #unsignedLabels({ labels, name }: TemplateSpec): LabelChange[] {
    const { documents, nodes } = this.#components;
    const selector = inLabelSyntax(labels);
    return nodes.all().flatMap((node) => {
      const isFollowing = documents.node(node).collection(instancesCollection).get(name) !== undefined;
      return labelsToSign(selector, this.#components.labels.labelsOf(node), isFollowing).map(
        ([key, value]) => ({
          node,
          key,
          value,
        }),
      );
    });
  }

  #sign(draft: Pick<TemplateRecord, "content" | "name">, call: CallContext): Promise<TemplateRecord> {
    const { name } = draft;
    this.records.requireRevision(name, `The node template ${name}`, call);
    return this.records.sign({ ...draft, version: this.records.newVersion(name) }, call);
  }

  async #store(
    record: TemplateRecord,
    confirmed: readonly LabelChange[],
    call: CallContext,
  ): Promise<TemplateRecord> {
    endDryRun(call);
    call.beginChange?.();
    for (const [node, changes] of Map.groupBy(confirmed, (change) => change.node)) {
      const labels = Object.fromEntries(changes.map(({ key, value }) => [key, value]));
      await this.#components.labels.confirm(node, { labels }, call);
    }
    await this.records.keep(record);
    await this.records.publish(record.name);
    return record;
  }

  async #onceApplied(
    record: TemplateRecord,
    call: CallContext,
    confirmed: readonly LabelChange[] = [],
  ): Promise<Template> {
    const { clock, nodes } = this.#components;
    const deadlineMs = clock.monotonic() + Math.min(APPLIED_WITHIN_MS, call.timeoutMs / 2);
    call.tell?.({ revision: this.records.revisionWith(record) });
    for (;;) {
      const view = viewOf(this.#components, record, confirmed);
      const isAwaited = view.nodes.some(({ node, state }) => state === "pending" && nodes.isAlive(node));
      if (!isAwaited || clock.monotonic() >= deadlineMs) {
        call.tell?.({ isPending: view.nodes.some(({ state }) => state === "pending") });
        return view;
      }
      await sleep(clock, POLL_MS);
    }
  }
}
