import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { SignedRecord } from "@pi-controller/feature";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import { Emitter, type Service, type Unsubscribe } from "@pi-controller/runtime";
import { type Labels, MeshError, type NodeId } from "@pi-controller/schema";
import { inLabelSyntax } from "./contract/index.ts";
import type { TemplatesContext } from "./ports.ts";
import { type SignedLabel, signedLabelSchema, signedLabelsCollection } from "./records.ts";
import { type NodeLabels, verdictOn } from "./targets.ts";

export const signedLabelsFormat = stateMap(signedLabelSchema);

export type LabelChange = Pick<SignedLabel, "key" | "node" | "value">;

const keyOf = ({ key, node }: Pick<SignedLabel, "key" | "node">): string => `${node}/${key}`;

/** The labels that users have signed. Only those that a template or an app uses have a record. */
export class SignedLabels implements Service {
  readonly name = "signed labels";
  readonly records: VersionedCollection<SignedLabel>;
  readonly #components: TemplatesContext;
  readonly #file: StateMap<SignedLabel>;
  readonly #changes: Emitter<void>;
  /** Saving a template can sign a label of every node, and those share one write. */
  readonly #unwritten = new Map<string, SignedLabel>();

  constructor(components: TemplatesContext) {
    this.#changes = new Emitter((error) =>
      components.logger.error({ error }, "A listener for labels failed"),
    );
    this.#components = components;
    this.#file = components.state.open("signedLabels", signedLabelsFormat);
    this.records = new VersionedCollection(components, {
      kind: "node-label",
      collection: signedLabelsCollection,
      copy: {
        all: () => [...this.#all().values()],
        get: (key) => this.#get(key),
        put: async (key, record) => void this.#unwritten.set(key, record),
        flush: () => this.#flush(),
      },
      digestOf: ({ key, node, value, version }) =>
        hash("sha256", canonicalJson({ kind: "node label", key, node, value, version })),
      keyOf,
      rightsOf: ({ node }) => [{ verb: "update", resource: "nodes", name: node }],
      describe: ({ key, node, value }) =>
        `${value === null ? `Removal of the label ${key}` : `Label ${key}=${value}`} of ${components.nodes.nameOf(node)}`,
      isDeletion: ({ value }) => value === null,
      removerOf: () => undefined,
      // If the roster has kept the other edit, the node is listed as unsigned.
      conflicts: { contentOf: () => ({}), pageOf: () => "templates", isExempt: () => true },
      onReconciled: async () => this.#changes.emit(),
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    await this.records.start();
  }

  stop(): Promise<void> {
    return this.records.stop();
  }

  /** Calls back when a label may have changed. */
  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** Verifies and keeps the records that have arrived. */
  adopt(): Promise<void> {
    return this.records.adopt();
  }

  /** See `verdictOn`. */
  has(node: NodeId, key: string, value: string | undefined): boolean | undefined {
    return verdictOn(this.of(node), key, value);
  }

  /**
   * Signs and stores the labels that a user has just changed, as far as they are in use or were signed before.
   *
   * @param change.before in Kubernetes syntax
   * @param change.typed all that the node has now
   * @param keys those that are in use
   * @throws MeshError as `VersionedCollection.sign`
   */
  async signChanges(
    { before, node, typed }: { readonly node: NodeId; readonly before: Labels; readonly typed: Labels },
    keys: readonly string[],
    call: CallContext,
  ): Promise<void> {
    const after = inLabelSyntax(typed);
    const changed = Object.keys({ ...before, ...after }).filter(
      (key) =>
        before[key] !== after[key] && (keys.includes(key) || this.#get(keyOf({ key, node })) !== undefined),
    );
    const changes = changed.map((key) => ({ node, key, value: after[key] ?? null }));
    await this.store(await this.sign(changes, call));
  }

  /** It lacks the labels on the node's card, which only that node can trust. */
  of(node: NodeId): NodeLabels {
    return {
      listed: this.#listed(node),
      first: inLabelSyntax(this.#components.trust.view.tokenLabelsOf(node)),
      signed: (key) => this.#get(keyOf({ key, node }))?.value,
    };
  }

  /** Stores nothing. @throws MeshError as `VersionedCollection.sign` */
  async sign(changes: readonly LabelChange[], call: CallContext): Promise<SignedLabel[]> {
    const signed: SignedLabel[] = [];
    for (const change of changes)
      signed.push(
        await this.records.sign({ ...change, version: this.records.newVersion(keyOf(change)) }, call),
      );
    return signed;
  }

  async store(labels: readonly SignedLabel[]): Promise<void> {
    await this.records.keepAll(labels);
    await Promise.all(labels.map((label) => this.records.publish(keyOf(label))));
  }

  /** Those of former members have no effect, and need no renewal. */
  async signedRecords(): Promise<SignedRecord[]> {
    const members = this.#components.nodes.all();
    return (await this.records.list()).filter(({ key }) =>
      members.some((node) => key.startsWith(`${node}/`)),
    );
  }

  #listed(node: NodeId): NodeLabels["listed"] {
    try {
      return this.#components.roster.get(node).value.labels;
    } catch (error) {
      // A new member is not in the roster at once.
      if (error instanceof MeshError && error.code === "NOT_FOUND") return {};
      throw error;
    }
  }

  #get(key: string): SignedLabel | undefined {
    return this.#unwritten.get(key) ?? this.#file.get(key);
  }

  #all(): Map<string, SignedLabel> {
    return new Map([...this.#file.all(), ...this.#unwritten]);
  }

  async #flush(): Promise<void> {
    const written = [...this.#unwritten];
    if (written.length === 0) return;
    await this.#file.replace(this.#all());
    for (const [key, record] of written) if (this.#unwritten.get(key) === record) this.#unwritten.delete(key);
  }
}
