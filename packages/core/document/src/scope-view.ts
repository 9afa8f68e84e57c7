import type { Unsubscribe } from "@pi-controller/runtime";
import {
  type Collection,
  type CollectionChange,
  type CollectionDefinition,
  type ReadonlyCollection,
  type Transaction,
  toRecord,
} from "./collection.ts";
import type { Draft } from "./content/draft.ts";
import { MAX_DOCUMENT_BYTES } from "./content/limits.ts";
import { requireRoom } from "./content/room.ts";
import type { SharedDocument } from "./content/shared-document.ts";
import type { DocumentSet, Scope } from "./document-set.ts";

/** Runs a change and commits it. */
export type Transact = <R>(change: (transaction: Transaction) => R) => Promise<R>;

/** Read access to one document. It stays valid when the document is replaced. */
export interface ReadonlyDocument {
  collection<T extends object>(definition: CollectionDefinition<T>): ReadonlyCollection<T>;
}

/** A document that this peer may write. */
export interface WritableDocument {
  collection<T extends object>(definition: CollectionDefinition<T>): Collection<T>;
  /**
   * Reads and writes several records atomically, with no other local write in between.
   *
   * @param change runs once, synchronously, after earlier transactions; if it throws, the transaction is cancelled and the
   *   error is rethrown
   * @returns the result of `change`, once everything is on the disk
   * @throws MeshError like `Collection.put`
   */
  transact<R>(change: (transaction: Transaction) => R): Promise<R>;
}

export function readonlyDocument(set: DocumentSet, scope: Scope): ReadonlyDocument {
  return { collection: (definition) => readonlyCollection(set, scope, definition) };
}

export function writableDocument(set: DocumentSet, scope: Scope, transact: Transact): WritableDocument {
  return {
    transact,
    collection: (definition) => ({
      ...readonlyCollection(set, scope, definition),
      put: (id, value) => transact((transaction) => transaction.put(definition, id, value)),
      delete: (id) => transact((transaction) => transaction.delete(definition, id)),
    }),
  };
}

function readonlyCollection<T extends object>(
  set: DocumentSet,
  scope: Scope,
  definition: CollectionDefinition<T>,
): ReadonlyCollection<T> {
  const get = (id: string): T | undefined => set.reader.read(definition, id, set.document(scope));
  return {
    get,
    all: () => readAll(set.document(scope)?.ids(definition.name) ?? [], get),
    observe: (listener): Unsubscribe =>
      set.observe(scope, definition.name, (ids) => listener([...ids].map((id) => changeOf(id, get)))),
  };
}

/**
 * Parses the record lazily, because many listeners need only a few ids, or only the fact that something
 * changed.
 */
function changeOf<T>(id: string, get: (id: string) => T | undefined): CollectionChange<T> {
  return {
    id,
    get value() {
      return get(id);
    },
  };
}

/**
 * Adds a transaction's writes to a draft: all of them, or none if it throws.
 *
 * @throws MeshError RESOURCE_EXHAUSTED if the document is full
 */
export function runTransaction<R>(
  change: (transaction: Transaction) => R,
  { document, draft, logBytes }: { draft: Draft; document: SharedDocument; logBytes: number },
  set: DocumentSet,
): R {
  const fork = draft.fork();
  const transaction = transactionOn(fork, document, set);
  // The log is larger than the records in it, so a short one needs no measuring.
  let mayBeRefused = logBytes > MAX_DOCUMENT_BYTES / 2;
  const result = change({
    ...transaction,
    put(definition, id, value) {
      if (definition.isEssential === true) mayBeRefused = false;
      transaction.put(definition, id, value);
    },
  });
  if (mayBeRefused) requireRoom(document, fork.changes());
  fork.merge();
  return result;
}

function transactionOn(draft: Draft, document: SharedDocument, set: DocumentSet): Transaction {
  const get = <T extends object>(definition: CollectionDefinition<T>, id: string): T | undefined => {
    // Most records are unchanged, so use the cache, which also logs each invalid one only once.
    if (!draft.isWritten(definition.name, id)) return set.reader.read(definition, id, document);
    const record = draft.record(definition.name, id);
    return record === undefined ? undefined : set.reader.parse(definition, id, record);
  };
  return {
    get,
    all: (definition) => readAll(draft.ids(definition.name), (id) => get(definition, id)),
    put: (definition, id, value) => draft.write(definition.name, id, toRecord(definition, id, value)),
    delete: (definition, id) => draft.write(definition.name, id, undefined),
  };
}

function readAll<T>(ids: readonly string[], get: (id: string) => T | undefined): readonly T[] {
  return [...ids]
    .sort()
    .map(get)
    .filter((value) => value !== undefined);
}
