import { Emitter } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  type CollectionDefinition,
  type ReadonlyCollection,
  RecordReader,
  type Transaction,
  toRecord,
} from "../collection.ts";
import type { Documents } from "../documents.ts";
import type { WritableDocument } from "../scope-view.ts";

/** One version of a record. It never changes, so replicas share it. */
export interface RecordVersion {
  /** The document and the collection. */
  readonly path: string;
  readonly id: string;
  /** Undefined for a deletion. */
  readonly text: string | undefined;
  /** A Lamport timestamp. The higher one wins, and `author` breaks a tie. */
  readonly counter: number;
  readonly author: NodeId;
  readonly parsed: Map<object, object | undefined>;
}

export interface MemoryDocumentsComponents {
  /** Called with each local write, once it is visible here. */
  readonly onWrite: (versions: readonly RecordVersion[]) => void;
  readonly onListenerError: (error: unknown) => void;
}

const MESH = "mesh";
const reader = new RecordReader(() => {});
const pathOf = (document: string, { name }: { readonly name: string }): string => `${document} ${name}`;

/**
 * One node's replicas of all documents, for tests that pass days of virtual time. Records are validated as in `Documents`, but
 * there are no timers and no network: the owner carries versions from one replica to another.
 */
export class MemoryDocuments {
  /** While it is set, writes fail with it, as on a full disk. */
  writeError: MeshError | undefined;
  readonly #self: NodeId;
  readonly #components: MemoryDocumentsComponents;
  readonly #collections = new Map<string, Map<string, RecordVersion>>();
  readonly #observers = new Map<string, Emitter<readonly string[]>>();
  #counter = 0;

  constructor(components: MemoryDocumentsComponents, self: NodeId) {
    this.#components = components;
    this.#self = self;
  }

  /** @param signal ends the access: observers are no longer called, and writes fail with UNAVAILABLE */
  open(signal?: AbortSignal): Pick<Documents, "mesh" | "node" | "own" | "status"> {
    return {
      mesh: this.#writable(MESH, signal),
      own: this.#writable(this.#self, signal),
      node: (id) => ({ collection: (definition) => this.#collection(id, definition, signal) }),
      status: () => ({
        meshBytes: 0,
        nodeBytes: 0,
        documents: new Set([MESH, ...[...this.#collections.keys()].map((path) => path.split(" ")[0])]).size,
        synced: true,
        refusal: this.writeError?.message ?? null,
        isFull: this.writeError?.code === "RESOURCE_EXHAUSTED",
      }),
    };
  }

  /** Everything that this replica holds, including deletions. */
  versions(): RecordVersion[] {
    return [...this.#collections.values()].flatMap((records) => [...records.values()]);
  }

  /** Keeps the versions that are newer than this replica's, and calls their observers. */
  merge(versions: readonly RecordVersion[]): void {
    const newer = versions.filter((version) => this.#keepIfNewer(version));
    for (const [path, changed] of Map.groupBy(newer, (version) => version.path))
      this.#observers.get(path)?.emit([...new Set(changed.map(({ id }) => id))]);
  }

  /** Goes back to earlier `versions`, as a restored disk does. Calls no observer. */
  restore(versions: readonly RecordVersion[]): void {
    this.#collections.clear();
    for (const version of versions) this.#keepIfNewer(version);
  }

  /** Drops the document of a removed node from this replica. */
  forgetNode(node: NodeId): void {
    for (const [path, records] of this.#collections) {
      if (!path.startsWith(`${node} `)) continue;
      this.#collections.delete(path);
      this.#observers.get(path)?.emit([...records.keys()]);
    }
  }

  #keepIfNewer(version: RecordVersion): boolean {
    const { author, counter, id, path } = version;
    const records = this.#collections.get(path) ?? new Map<string, RecordVersion>();
    const held = records.get(id);
    if (held !== undefined && (held.counter === counter ? held.author >= author : held.counter > counter))
      return false;
    this.#collections.set(path, records.set(id, version));
    this.#counter = Math.max(this.#counter, counter);
    return true;
  }

  #collection<T extends object>(
    document: string,
    definition: CollectionDefinition<T>,
    signal: AbortSignal | undefined,
  ): ReadonlyCollection<T> {
    const path = pathOf(document, definition);
    const get = (id: string) => parse(definition, this.#collections.get(path)?.get(id));
    return {
      get,
      all: () => parseAll(definition, this.#collections.get(path) ?? new Map()),
      observe: (listener) => {
        const observers = this.#observers.get(path) ?? new Emitter(this.#components.onListenerError);
        this.#observers.set(path, observers);
        return observers.on((ids) => {
          if (signal?.aborted !== true) listener(ids.map((id) => ({ id, value: get(id) })));
        });
      },
    };
  }

  #writable(document: string, signal: AbortSignal | undefined): WritableDocument {
    const transact: WritableDocument["transact"] = async (change) => {
      // A real write is never visible before its caller has yielded.
      await Promise.resolve();
      if (signal?.aborted === true) throw new MeshError("UNAVAILABLE", "This peer is shutting down");
      return this.#commit(document, change);
    };
    return {
      transact,
      collection: (definition) => ({
        ...this.#collection(document, definition, signal),
        put: (id, value) => transact((transaction) => transaction.put(definition, id, value)),
        delete: (id) => transact((transaction) => transaction.delete(definition, id)),
      }),
    };
  }

  #commit<Result>(document: string, change: (transaction: Transaction) => Result): Result {
    const drafts = new Map<string, Map<string, RecordVersion>>();
    const written = new Map<string, RecordVersion>();
    const draftOf = (definition: CollectionDefinition<object>) => {
      const path = pathOf(document, definition);
      const draft = drafts.get(path) ?? new Map(this.#collections.get(path));
      drafts.set(path, draft);
      return draft;
    };
    const write = (definition: CollectionDefinition<object>, id: string, text: string | undefined) => {
      if (draftOf(definition).get(id)?.text === text) return;
      const path = pathOf(document, definition);
      const version = { path, id, text, counter: this.#counter + 1, author: this.#self, parsed: new Map() };
      draftOf(definition).set(id, version);
      written.set(`${path} ${id}`, version);
    };
    const result = change({
      get: (definition, id) => parse(definition, draftOf(definition).get(id)),
      all: (definition) => parseAll(definition, draftOf(definition)),
      put: (definition, id, value) => write(definition, id, toRecord(definition, id, value)),
      delete: (definition, id) => write(definition, id, undefined),
    });
    if (written.size === 0) return result;
    if (this.writeError !== undefined) throw this.writeError;
    const versions = [...written.values()];
    this.merge(versions);
    this.#components.onWrite(versions);
    return result;
  }
}

/** @returns undefined if the record is missing, deleted or invalid */
function parse<T extends object>(
  definition: CollectionDefinition<T>,
  version: RecordVersion | undefined,
): T | undefined {
  if (version?.text === undefined) return undefined;
  const { id, parsed, text } = version;
  if (!parsed.has(definition)) parsed.set(definition, reader.parse(definition, id, text));
  return parsed.get(definition) as T | undefined;
}

function parseAll<T extends object>(
  definition: CollectionDefinition<T>,
  records: ReadonlyMap<string, RecordVersion>,
): T[] {
  return [...records.keys()]
    .sort()
    .map((id) => parse(definition, records.get(id)))
    .filter((value) => value !== undefined);
}
