import { hash } from "node:crypto";
import * as Y from "yjs";

/** A record's content, whose identity is stable until the record changes. */
interface Cell {
  getContent(): readonly unknown[];
}

/** Records by collection and id. */
type Cells = ReadonlyMap<string, ReadonlyMap<string, Cell>>;

/** A struct's position in the history: its author, and how many structs that author wrote before it. */
export interface StructId {
  readonly client: number;
  readonly clock: number;
}

/** The last write under a key, which the next write to that key refers to. */
interface Head {
  readonly collection: string;
  readonly id: string;
  /** The struct's id, as `<client>:<clock>`. */
  readonly struct: string;
  /** Undefined if the record was deleted. */
  readonly record: string | undefined;
}

/** Ids of the records that an update touched, by collection. */
export type Touched = ReadonlyMap<string, ReadonlySet<string>>;

/** Short, because the digest only detects differences and authenticates nothing. */
const DIGEST_BYTES = 8;
/** A document hibernates after this many calls of `restWhenIdle` without being used. */
const IDLE_CALLS = 16;

/** A hibernating document: its records, and the update from which the Y.Doc is rebuilt on demand. */
interface Resting {
  readonly update: Uint8Array;
  readonly cells: Cells;
}

/**
 * A Y.Doc of top-level maps from id to JSON text. Records are decoded on read, so 40,000 of them load in a
 * third of the time and half the memory that objects would need. It changes only by applying updates. Even
 * local writes are encoded and stored first, so it is never ahead of the disk.
 *
 * While hibernating ("resting"), it stays readable and uses a third of the memory. This matters because most
 * of a thousand node documents are rarely written.
 */
export class SharedDocument {
  /** Undefined while the document is empty or hibernating. */
  #doc: Y.Doc | undefined;
  #resting: Resting | undefined;
  /** Calls of `restWhenIdle` since the last use. */
  #idleCalls = 0;
  readonly #names = new Map<object, string>();
  #digest: string | undefined;
  /** Cached by collection, so that a write does not make the whole document be hashed again. */
  #checksums: Map<string, string> | undefined;
  /** The bytes of each collection's records, cached likewise. */
  #sizes: Map<string, number> | undefined;
  #touched = new Map<string, Set<string>>();

  /** Applies updates that passed `inspectUpdate` or come from this peer's own store. */
  apply(...updates: readonly Uint8Array[]): Touched {
    const doc = this.#opened();
    this.#touched = new Map();
    this.#digest = undefined;
    doc.transact(() => {
      for (const update of updates) Y.applyUpdate(doc, update);
    });
    for (const collection of this.#touched.keys()) {
      this.#checksums?.delete(collection);
      this.#sizes?.delete(collection);
    }
    return this.#touched;
  }

  /** Call periodically. Hibernates the document if it has been idle for a while. */
  restWhenIdle(): void {
    if (this.#doc !== undefined && ++this.#idleCalls >= IDLE_CALLS) this.rest();
  }

  /** Hibernates the document unless it is incomplete. Affects only memory use and speed. */
  rest(): void {
    if (this.#doc === undefined || !this.isComplete()) return;
    this.digest();
    this.#resting = { update: this.encode(), cells: this.#cells() };
    this.#doc = undefined;
    this.#names.clear();
  }

  /** False if an applied update depends on missing data. */
  isComplete(): boolean {
    const store = this.#doc?.store;
    return store === undefined || (store.pendingStructs === null && store.pendingDs === null);
  }

  /** A record's raw, unvalidated JSON; undefined if it does not exist. */
  record(collection: string, id: string): string | undefined {
    const cell = this.cell(collection, id);
    return cell === undefined ? undefined : textOf(cell);
  }

  /** An object whose identity is stable until the record changes, for use as a cache key. */
  cell(collection: string, id: string): Cell | undefined {
    if (this.#resting !== undefined) return this.#resting.cells.get(collection)?.get(id);
    const item = this.#map(collection)?._map.get(id);
    return item === undefined || item.deleted ? undefined : item.content;
  }

  /** May include the ids of deleted records. */
  ids(collection: string): readonly string[] {
    const cells = this.#resting?.cells.get(collection) ?? this.#map(collection)?._map;
    return cells === undefined ? [] : [...cells.keys()];
  }

  collections(): readonly string[] {
    return [...((this.#resting?.cells ?? this.#doc?.share)?.keys() ?? [])];
  }

  /** All records by collection and id: enough to build a fresh document with the same content. */
  *records(): Generator<readonly [collection: string, id: string, record: string]> {
    for (const collection of this.collections()) {
      for (const id of this.ids(collection)) {
        const record = this.record(collection, id);
        if (record !== undefined) yield [collection, id, record];
      }
    }
  }

  /** The bytes of each collection's records, without tombstones. */
  sizes(): ReadonlyMap<string, number> {
    this.#sizes ??= new Map();
    for (const collection of this.collections()) {
      if (this.#sizes.has(collection)) continue;
      let bytes = 0;
      for (const id of this.ids(collection))
        bytes += bytesOfRecord(collection, id, this.record(collection, id));
      this.#sizes.set(collection, bytes);
    }
    return this.#sizes;
  }

  contentBytes(): number {
    return [...this.sizes().values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  /** The last struct written under an id, even if deleted. It is the origin of the next write. */
  lastStruct(collection: string, id: string): (StructId & { readonly deleted: boolean }) | undefined {
    this.#opened();
    const item = this.#map(collection)?._map.get(id);
    if (item === undefined) return undefined;
    return { client: item.id.client, clock: item.id.clock + item.length - 1, deleted: item.deleted };
  }

  /** The authors of up to `count` structs under an id, latest first. Merged tombstones are one struct. */
  lastAuthors(collection: string, id: string, count: number): number[] {
    this.#opened();
    const authors: number[] = [];
    const last = this.#map(collection)?._map.get(id) ?? null;
    for (let item = last; item !== null && authors.length < count; item = item.left)
      authors.push(item.id.client);
    return authors;
  }

  /** The heads of all ids that were ever written in a collection, sorted by id. */
  #heads(collection: string): Head[] {
    this.#opened();
    const ids = this.ids(collection).toSorted();
    return ids.flatMap((id) => {
      const last = this.lastStruct(collection, id);
      if (last === undefined) return [];
      return { collection, id, struct: `${last.client}:${last.clock}`, record: this.record(collection, id) };
    });
  }

  /** The number of known structs from this author. */
  clockOf(client: number): number {
    return Y.getState(this.#opened().store, client);
  }

  /** Whether all structs of a range are known and deleted. */
  isDeleted(client: number, clock: number, length: number): boolean {
    const structs = this.#opened().store.clients.get(client);
    const end = clock + length;
    if (structs === undefined || this.clockOf(client) < end) return false;
    for (let index = Y.findIndexSS(structs, clock); index < structs.length; index++) {
      const struct = structs[index];
      if (struct === undefined || struct.id.clock >= end) break;
      if (!struct.deleted) return false;
    }
    return true;
  }

  stateVector(): Uint8Array {
    return Y.encodeStateVector(this.#opened());
  }

  /**
   * Encodes what is missing from `stateVector`, or the whole document if it is omitted.
   *
   * @throws Error when the state vector cannot be decoded
   */
  encode(stateVector?: Uint8Array): Uint8Array {
    if (stateVector === undefined && this.#resting !== undefined) return this.#resting.update;
    return Y.encodeStateAsUpdate(this.#opened(), stateVector);
  }

  /** A hash of the state vector and deletions. Equal on all peers with the same content and history. */
  digest(): string {
    this.#digest ??= digestOf(Y.snapshot(this.#opened()));
    return this.#digest;
  }

  /** A hash of the heads. Copies with equal digests but different checksums have forked. */
  checksum(): string {
    this.#checksums ??= new Map();
    let all = "";
    for (const collection of this.collections().toSorted()) {
      const checksum = this.#checksums.get(collection) ?? checksumOf(this.#heads(collection));
      this.#checksums.set(collection, checksum);
      all += checksum;
    }
    return shortHash(all);
  }

  #opened(): Y.Doc {
    this.#idleCalls = 0;
    if (this.#doc !== undefined) return this.#doc;
    const doc = new Y.Doc({ gc: true, guid: "" });
    // Yjs warns and picks a new client id if an update appears to come from its own.
    doc.clientID = 0;
    if (this.#resting !== undefined) Y.applyUpdate(doc, this.#resting.update);
    // Register every collection by name, whether or not it is accessed.
    for (const name of this.#resting?.cells.keys() ?? []) doc.getMap(name);
    this.#resting = undefined;
    doc.on("afterTransaction", (transaction: Y.Transaction) => this.#noteTouched(transaction));
    this.#doc = doc;
    return doc;
  }

  #noteTouched(transaction: Y.Transaction): void {
    for (const [type, ids] of transaction.changed) {
      const collection = this.#nameOf(type);
      const touched = this.#touched.get(collection) ?? new Set();
      for (const id of ids) if (id !== null) touched.add(id);
      this.#touched.set(collection, touched);
    }
  }

  #cells(): Cells {
    const cellsOf = (collection: string) =>
      new Map(this.ids(collection).flatMap((id) => pairOf(id, this.cell(collection, id))));
    return new Map(this.collections().map((collection) => [collection, cellsOf(collection)]));
  }

  /** Undefined while the document hibernates. */
  #map(collection: string): Y.Map<unknown> | undefined {
    return this.#doc?.share.has(collection) ? this.#doc.getMap(collection) : undefined;
  }

  #nameOf(type: object): string {
    let name = this.#names.get(type);
    if (name === undefined) {
      name = Y.findRootTypeKey(type as Y.AbstractType<unknown>);
      this.#names.set(type, name);
    }
    return name;
  }
}

/** A record's raw, unvalidated JSON. */
export function textOf(cell: Cell): string {
  return String(cell.getContent()[0]);
}

/** @param record undefined if it does not exist */
export function bytesOfRecord(collection: string, id: string, record: string | undefined): number {
  return record === undefined ? 0 : collection.length + id.length + Buffer.byteLength(record);
}

function digestOf(snapshot: Y.Snapshot): string {
  return shortHash(Y.encodeSnapshot(snapshot));
}

function checksumOf(heads: readonly Head[]): string {
  const fields = heads.flatMap(({ collection, id, struct, record = "" }) => [collection, id, struct, record]);
  return shortHash(fields.join("\0"));
}

function shortHash(data: string | Uint8Array): string {
  return hash("sha256", data, "hex").slice(0, 2 * DIGEST_BYTES);
}

function pairOf(id: string, cell: Cell | undefined): [string, Cell][] {
  return cell === undefined ? [] : [[id, cell]];
}
