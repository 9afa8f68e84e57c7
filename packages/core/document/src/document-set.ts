import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { RecordReader } from "./collection.ts";
import { Replica } from "./commit/replica.ts";
import type { SharedDocument, Touched } from "./content/shared-document.ts";
import { supersedes } from "./generations.ts";
import { type AnnouncedDocument, announcedDocuments, MESH_LOG, nodeClient, nodeLog } from "./names.ts";
import type { LogChange } from "./store/store.ts";
import type { DocumentName } from "./sync/messages.ts";

/** One generation of a node's document. */
export interface NodeReplica {
  readonly guid: string;
  /** The Yjs client id of its only author. */
  readonly client: number;
  readonly replica: Replica;
}

/** Identifies the mesh document or a node's document. */
export type Scope = { readonly kind: "mesh" } | { readonly kind: "node"; readonly node: NodeId };

export function meshReplica(): Replica {
  // Any member may write. Per-record permissions would require signed records.
  return new Replica(MESH_LOG, () => true);
}

export function nodeReplica(node: NodeId, guid: string): NodeReplica {
  const client = nodeClient(node, guid);
  return { guid, client, replica: new Replica(nodeLog(node, guid), (author) => author === client) };
}

/** The store changes that write a complete generation and drop the previous one. */
export function generationChanges(next: NodeReplica, entry: Uint8Array, old?: NodeReplica): LogChange[] {
  const begin: LogChange = { kind: "replace", log: next.replica.log, entry };
  return old === undefined ? [begin] : [begin, { kind: "drop", log: old.replica.log }];
}

/** The in-memory documents of this peer, and their change listeners. */
export class DocumentSet {
  readonly reader: RecordReader;
  readonly #nodes = new Map<NodeId, NodeReplica>();
  /** By scope, then by collection. */
  readonly #listeners = new Map<string, Map<string, Emitter<ReadonlySet<string>>>>();
  readonly #onListenerError: (error: unknown) => void;
  readonly #scopes = new Map<Replica, Scope>();
  #mesh = meshReplica();

  constructor(components: { logger: Logger }) {
    const { logger } = components;
    this.reader = new RecordReader((collection, id, problem) =>
      logger.warn({ collection, id, problem }, "Skipped a record that this version does not understand"),
    );
    this.#onListenerError = (error) => logger.error({ error }, "A collection listener failed");
  }

  get mesh(): Replica {
    return this.#mesh;
  }

  get nodes(): ReadonlyMap<NodeId, NodeReplica> {
    return this.#nodes;
  }

  /** The document generation that a node has announced; undefined if none. */
  announced(node: NodeId): AnnouncedDocument | undefined {
    const announced = this.reader.read(announcedDocuments, node, this.#mesh.document);
    return announced?.id === node ? announced : undefined;
  }

  /** Whether a node has announced a document, even if this version cannot parse the announcement. */
  isAnnounced(node: NodeId): boolean {
    return this.#mesh.document.record(announcedDocuments.name, node) !== undefined;
  }

  /** The nodes that have announced a document. */
  announcedNodes(): readonly NodeId[] {
    return this.#mesh.document.ids(announcedDocuments.name).filter((node) => this.isAnnounced(node));
  }

  /** Whether this peer should switch to that generation of another node's document. */
  wantsGeneration(node: NodeId, guid: string): boolean {
    const entry = this.announced(node);
    return entry !== undefined && supersedes(guid, this.#nodes.get(node)?.guid, entry);
  }

  document(scope: Scope): SharedDocument | undefined {
    return scope.kind === "mesh" ? this.#mesh.document : this.#nodes.get(scope.node)?.replica.document;
  }

  /** Returns the document only if this peer holds exactly the named generation. */
  find(name: DocumentName): SharedDocument | undefined {
    if (name.kind === "mesh") return this.#mesh.document;
    const held = this.#nodes.get(name.node);
    return held?.guid === name.guid ? held.replica.document : undefined;
  }

  /** A replica's scope; undefined once it has been replaced. */
  scopeOf(replica: Replica): Scope | undefined {
    return this.#scopes.get(replica);
  }

  setMesh(replica: Replica): void {
    const old = this.#mesh;
    this.#mesh = replica;
    this.#scopes.delete(old);
    this.#scopes.set(replica, { kind: "mesh" });
    this.#notifyDifferences({ kind: "mesh" }, old.document, replica.document);
  }

  /** Replaces or removes a node's document, and notifies listeners of the differences. */
  setNode(node: NodeId, held: NodeReplica | undefined): void {
    const old = this.#nodes.get(node);
    const scope: Scope = { kind: "node", node };
    this.#nodes.delete(node);
    if (old !== undefined) this.#scopes.delete(old.replica);
    if (held !== undefined) {
      // Most are not written again before this process ends.
      held.replica.document.rest();
      this.#nodes.set(node, held);
      this.#scopes.set(held.replica, scope);
    }
    this.#notifyDifferences(scope, old?.replica.document, held?.replica.document);
  }

  /** Call periodically. Hibernates idle node documents. */
  rest(): void {
    for (const { replica } of this.#nodes.values()) replica.document.restWhenIdle();
  }

  observe(scope: Scope, collection: string, listener: (ids: ReadonlySet<string>) => void): Unsubscribe {
    const key = keyOf(scope);
    const emitters = this.#listeners.get(key) ?? new Map<string, Emitter<ReadonlySet<string>>>();
    this.#listeners.set(key, emitters);
    const emitter = emitters.get(collection) ?? new Emitter<ReadonlySet<string>>(this.#onListenerError);
    emitters.set(collection, emitter);
    return emitter.on(listener);
  }

  notify(scope: Scope, touched: Touched): void {
    const emitters = this.#listeners.get(keyOf(scope));
    for (const [collection, ids] of touched) emitters?.get(collection)?.emit(ids);
  }

  #notifyDifferences(scope: Scope, before?: SharedDocument, after?: SharedDocument): void {
    if (this.#listeners.has(keyOf(scope))) this.notify(scope, differences(before, after));
  }
}

function keyOf(scope: Scope): string {
  return scope.kind === "mesh" ? "mesh" : `node/${scope.node}`;
}

/** Ids of the records that differ between two documents. */
function differences(before: SharedDocument | undefined, after: SharedDocument | undefined): Touched {
  const touched = new Map<string, Set<string>>();
  for (const [here, there] of [
    [before, after],
    [after, before],
  ]) {
    for (const [collection, id, record] of here?.records() ?? []) {
      if (record === there?.record(collection, id)) continue;
      const ids = touched.get(collection) ?? new Set();
      touched.set(collection, ids.add(id));
    }
  }
  return touched;
}
