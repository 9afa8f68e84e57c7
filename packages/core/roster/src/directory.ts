import type { Transaction } from "@pi-controller/document";
import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import { MAX_LABELS, type NodeId, type NodeRecord, type NodeView } from "@pi-controller/schema";
import { displayNamesCollection, nodesCollection, proofsCollection } from "./collections.ts";
import { type Entry, type Naming, namingOf, revisionOf, splitLabels, uniqueNodeName } from "./entries.ts";
import type { EditsPort, MembersPort, OwnEntryFile } from "./ports.ts";
import { SignedEntries, type SignedEntriesComponents } from "./signed-entries.ts";

/** Earlier times come from an unset clock: a Pi without a battery starts in 1970, and would be older than all others. */
const EARLIEST_TIME = "2025";

export type NamedNode = NodeRecord & Pick<NodeView, "displayName" | "labelTexts">;

export function namingInForce({ displayName, labelTexts, labels, name }: NamedNode): Naming {
  return { name, displayName, labels: { ...labels, ...labelTexts } };
}

export interface NodeDirectoryComponents extends SignedEntriesComponents {
  readonly members: Pick<MembersPort, "has" | "isCertified" | "observe">;
  readonly logger: Logger;
  /** Without it, this node has only the document's copy of its entry after a restart. */
  readonly ownEntryFile?: OwnEntryFile | undefined;
}

/** The names and labels that are in force: each node's entry, with users' signed edits on top. See DESIGN.md. */
export class NodeDirectory {
  readonly entries: SignedEntries;
  readonly #components: NodeDirectoryComponents;
  readonly #changed: Emitter<void>;
  #edits: EditsPort | undefined;
  /** Whether several nodes want one name. Which of them gets it depends on who is a member, and on their certificates. */
  #hasNamesakes = false;
  #nodes: ReadonlyMap<NodeId, NamedNode> | undefined;

  constructor(components: NodeDirectoryComponents) {
    const { documents, logger, members } = components;
    this.entries = new SignedEntries(components);
    this.#components = components;
    this.#changed = new Emitter((error) => logger.error({ error }, "A listener for nodes failed"));
    // Before any other listener, so that none reads an outdated list.
    for (const collection of [nodesCollection, displayNamesCollection, proofsCollection]) {
      documents.mesh.collection<object>(collection).observe((changes) => {
        for (const { id } of changes) this.entries.update(id);
        this.#invalidate();
      });
    }
    members.observe(() => {
      if (this.entries.updateDisplaced() || this.#hasNamesakes) this.#invalidate();
    });
  }

  async loadOwn(self: NodeId): Promise<void> {
    const { logger, ownEntryFile } = this.#components;
    const entry = await ownEntryFile?.read().catch((error: unknown) => {
      logger.warn({ error }, "Could not read this node's first name and labels");
      return undefined;
    });
    if (entry?.record.id !== self) return;
    this.entries.update(self, entry);
    this.#invalidate();
  }

  /** Keeps this node's signed entry where a restart finds it, whatever other members write. */
  async saveOwn(entry: Entry): Promise<void> {
    await this.#components.ownEntryFile?.set(entry);
  }

  /** Call it once, before anything starts. */
  follow(edits: EditsPort): void {
    this.#edits = edits;
    edits.observe(() => this.#invalidate());
  }

  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Also those that are not listed. */
  all(): NamedNode[] {
    return [...this.#index().values()];
  }

  get(id: NodeId): NamedNode | undefined {
    return this.#index().get(id);
  }

  /** Like `all`, with the entries that the transaction has added or deleted. */
  allIn(transaction: Transaction): NamedNode[] {
    return transaction.all(nodesCollection).map((record) => this.get(record.id) ?? record);
  }

  /** A node's name and labels before any edit. */
  firstOf(id: NodeId): Naming | undefined {
    const entry = this.entries.get(id);
    return entry && namingOf(entry);
  }

  revisionOf(node: NamedNode): string {
    return this.#edits?.revisionOf(node.id) ?? revisionOf(node);
  }

  #invalidate(): void {
    this.#nodes = undefined;
    this.#changed.emit();
  }

  /** The two sides of a partition may give out the same name. All but one of those nodes are shown with a suffix. */
  #index(): ReadonlyMap<NodeId, NamedNode> {
    if (this.#nodes !== undefined) return this.#nodes;
    const published = this.#components.documents.mesh.collection(nodesCollection).all();
    const displaced = this.entries.displaced().map(({ record }) => record);
    const ids = new Set([...published, ...displaced].map(({ id }) => id));
    const nodes = [...ids].flatMap((id) => this.#read(id) ?? []);
    const byName = Map.groupBy(nodes, ({ name }) => name);
    const ranked = nodes.map((node) => ({
      node,
      rank: this.#rankOf(node, byName.get(node.name)?.length !== 1),
    }));
    const taken = new Set<string>();
    this.#hasNamesakes = byName.size < nodes.length;
    for (const { node } of ranked.toSorted((one, other) => (one.rank < other.rank ? -1 : 1))) {
      node.name = uniqueNodeName(node.name, node.id, taken);
      taken.add(node.name);
    }
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    return this.#nodes;
  }

  /**
   * Puts names that a user has signed first, then those of members, then certified ones, then older entries, and those of an unset clock last.
   * A member chooses its entry's age itself, so only the certificate keeps it from taking another node's name.
   *
   * @param isContested certificates are slow to parse, so only those of namesakes are read
   */
  #rankOf({ createdAt, id, name }: NamedNode, isContested: boolean): string {
    const { members } = this.#components;
    const merits = [
      this.#edits?.find(id)?.isNameSigned,
      members.has(id),
      isContested && members.isCertified?.(id, name),
      createdAt >= EARLIEST_TIME,
    ];
    return `${merits.map((merit) => (merit === true ? 0 : 1)).join("")} ${createdAt} ${id}`;
  }

  #read(id: NodeId): NamedNode | undefined {
    const entry = this.entries.get(id);
    if (entry === undefined) return undefined;
    const { name, updatedAt } = entry.record;
    const edited = this.#edits?.find(id);
    const { displayName, labels: typed } = edited ?? namingOf(entry);
    // Concurrent edits can add up to more than the limit.
    const fitting = Object.fromEntries(Object.entries(typed).slice(0, MAX_LABELS));
    const { labels, texts } = splitLabels(fitting, entry.display?.labels);
    return {
      ...entry.record,
      name: edited?.name ?? name,
      labels,
      updatedAt: edited?.changedAt ?? updatedAt,
      ...(displayName !== undefined && { displayName }),
      ...(Object.keys(texts).length > 0 && { labelTexts: texts }),
    };
  }
}
