import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { SignedRecord } from "@pi-controller/feature";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { TemplatesContext } from "./ports.ts";
import { type SignedLabel, signedLabelSchema, signedLabelsCollection } from "./records.ts";
import { inLabelSyntax, type NodeLabels } from "./targets.ts";

export const signedLabelsFormat = stateMap(signedLabelSchema);

export type LabelChange = Pick<SignedLabel, "key" | "node" | "value">;

const keyOf = ({ key, node }: Pick<SignedLabel, "key" | "node">): string => `${node}/${key}`;

/** The labels that users have signed. Only those that a template uses have a record. */
export class SignedLabels {
  readonly records: VersionedCollection<SignedLabel>;
  readonly #components: TemplatesContext;
  readonly #file: StateMap<SignedLabel>;
  /** Saving a template can sign a label of every node, and those share one write. */
  readonly #unwritten = new Map<string, SignedLabel>();

  constructor(components: TemplatesContext, onChange: () => void) {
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
      onReconciled: async () => onChange(),
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    await this.records.start();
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
