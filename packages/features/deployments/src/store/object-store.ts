import { isUtf8 } from "node:buffer";
import { fieldError, MeshError } from "@pi-controller/schema";

export const MAX_OBJECT_ID_BYTES = 256;
export const MAX_ENTRY_KEY_BYTES = 256;
export const MAX_ENTRIES = 4_096;
/** The limit for an object's keys and values together. */
export const MAX_OBJECT_BYTES = 1024 ** 2;
export const MAX_PAGE_SIZE = 1_000;

export interface ObjectAddress {
  readonly partition: number;
  readonly id: string;
}

/** The content of an object. It may be empty. */
export type ObjectEntries = ReadonlyMap<string, Uint8Array>;

export interface ListQuery {
  readonly partition: number;
  /** Lists only the ids with this prefix, which may be empty. */
  readonly prefix: string;
  /** The wanted size of the page, up to `MAX_PAGE_SIZE`. Valkey's pages may be shorter, even empty, or somewhat longer. */
  readonly limit: number;
  /** The `nextCursor` of the previous page of the same query. */
  readonly cursor?: string | undefined;
}

export interface ObjectPage {
  readonly ids: readonly string[];
  /** Undefined on the last page. */
  readonly nextCursor: string | undefined;
}

/**
 * Port: the objects of one class in one cluster.
 *
 * A write resolves once it is on the disks of a majority of the replicas. Every method throws a MeshError: INVALID_ARGUMENT
 * beyond the limits above, RESOURCE_EXHAUSTED if the store is full or busy, and UNAVAILABLE if it cannot answer. A write that
 * failed with UNAVAILABLE may still take effect.
 */
export interface ObjectStore {
  /** @returns undefined if there is no such object */
  get(address: ObjectAddress): Promise<ObjectEntries | undefined>;
  /** Creates the object, or replaces all of its entries atomically. */
  put(address: ObjectAddress, entries: ObjectEntries): Promise<void>;
  /** Succeeds if there is no such object. */
  delete(address: ObjectAddress): Promise<void>;
  /** Every object that exists throughout a listing is on one of its pages, or rarely on several, in no particular order. */
  list(query: ListQuery): Promise<ObjectPage>;
  /** Closes its connections; running requests fail. */
  close(): void;
}

/**
 * The key of an object in either engine. Functions use it too, so it must never change.
 *
 * @throws MeshError INVALID_ARGUMENT
 */
export function storageKey({ partition, id }: ObjectAddress): string {
  if (!isName(id, MAX_OBJECT_ID_BYTES))
    throw fieldError("Invalid object id", "id", `must be 1 to ${MAX_OBJECT_ID_BYTES} bytes of UTF-8`);
  return `${partitionPrefix(partition)}${id}`;
}

/** The common prefix of the requested objects' keys. @throws MeshError INVALID_ARGUMENT */
export function listedPrefix({ limit, partition, prefix }: ListQuery): string {
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_PAGE_SIZE)
    throw fieldError("Invalid limit", "limit", `must be a whole number from 1 to ${MAX_PAGE_SIZE}`);
  if (prefix !== "" && !isName(prefix, MAX_OBJECT_ID_BYTES))
    throw fieldError("Invalid prefix", "prefix", `must be at most ${MAX_OBJECT_ID_BYTES} bytes of UTF-8`);
  return `${partitionPrefix(partition)}${prefix}`;
}

/** The ids in a partition's keys. It skips keys that a function has written, and that `get` could not address. */
export function idsOf(partition: number, keys: readonly Buffer[]): string[] {
  const start = partitionPrefix(partition).length;
  const ids = keys.filter((key) => isUtf8(key)).map((key) => key.toString("utf8", start));
  return ids.filter((id) => isName(id, MAX_OBJECT_ID_BYTES));
}

function partitionPrefix(partition: number): string {
  if (!Number.isSafeInteger(partition) || partition < 0)
    throw fieldError("Invalid partition", "partition", "must be a whole number, at least 0");
  return `objects/${partition}/`;
}

/** @throws MeshError INVALID_ARGUMENT if the entries exceed a limit */
export function checkEntries(entries: ObjectEntries): void {
  const invalid = (message: string): MeshError => fieldError("Invalid object", "entries", message);
  if (entries.size > MAX_ENTRIES)
    throw invalid(`must have at most ${MAX_ENTRIES} entries, not ${entries.size}`);
  let bytes = 0;
  for (const [key, value] of entries) {
    if (!isName(key, MAX_ENTRY_KEY_BYTES))
      throw invalid(`each key must be 1 to ${MAX_ENTRY_KEY_BYTES} bytes of UTF-8`);
    bytes += Buffer.byteLength(key) + value.length;
  }
  if (bytes > MAX_OBJECT_BYTES)
    throw invalid(`keys and values must total at most ${MAX_OBJECT_BYTES} bytes, not ${bytes}`);
}

/** A lone surrogate has no UTF-8 form, so two different names could otherwise share a key. */
function isName(text: string, maxBytes: number): boolean {
  return text !== "" && text.isWellFormed() && Buffer.byteLength(text) <= maxBytes;
}

export function storeUnavailable(reason: string, cause?: unknown): MeshError {
  return new MeshError("UNAVAILABLE", `The object store is unavailable: ${reason}`, {
    cause,
    retryAfterMs: 1_000,
  });
}

export function invalidCursor(): MeshError {
  return fieldError("Invalid cursor", "cursor", "must come from the previous page, and may have expired");
}

export function storeFull(): MeshError {
  return new MeshError("RESOURCE_EXHAUSTED", "The object store is full");
}

/** For a key that a function has overwritten with something else. */
export function notAnObject(key: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", `The value at ${key} in the store is not a valid object`);
}
