import type { Unsubscribe } from "@pi-controller/runtime";
import {
  type BackupChoice,
  fieldProblems,
  issueMessage,
  MeshError,
  parseInput,
  problemText,
} from "@pi-controller/schema";
import type * as z from "zod";
import { MAX_KEY_LENGTH, MAX_RECORD_LENGTH } from "./content/limits.ts";
import { type SharedDocument, textOf } from "./content/shared-document.ts";

/** A collection's name and record schema. Define it once, as a shared constant. */
export interface CollectionDefinition<T extends object> {
  readonly name: string;
  readonly schema: z.ZodType<T>;
  /** Its records are written even to a full document, because safety or access depends on them. They need a limit of their own. */
  readonly isEssential?: true;
}

/**
 * Defines a collection.
 *
 * @param definition a `name` such as `nodes`, and the `schema` of a plain JSON object. The schema must accept its own
 *   output, because records are parsed both when written and when read. `backup` says how they survive a dead card
 */
export function defineCollection<T extends object>(
  definition: CollectionDefinition<T> & { readonly backup: BackupChoice },
): CollectionDefinition<T> {
  return Object.freeze({ ...definition });
}

/** A change of one record. `value` is undefined if the record was deleted or has become invalid. */
export interface CollectionChange<T> {
  readonly id: string;
  /** Evaluated when it is read, so read it within the listener. */
  readonly value: T | undefined;
}

/** Records by id. Returned records are frozen, and those that fail the schema are skipped. */
export interface ReadonlyCollection<T> {
  get(id: string): T | undefined;
  /** All records, ordered by id. */
  all(): readonly T[];
  /** Calls back once for each update from any peer, with all of its changes. */
  observe(listener: (changes: readonly CollectionChange<T>[]) => void): Unsubscribe;
}

/** A write becomes visible, here and on other peers, once it is on the disk. Its promise resolves then. */
export interface Collection<T> extends ReadonlyCollection<T> {
  /**
   * Writes a record. Writing an unchanged record costs nothing.
   *
   * @throws MeshError INVALID_ARGUMENT when it fails the schema or is too large; RESOURCE_EXHAUSTED when the disk or the
   *   document is full; UNAVAILABLE for other storage failures, or when the peer stops
   */
  put(id: string, value: T): Promise<void>;
  /** Deletes a record if it exists. Throws the same errors as `put`. */
  delete(id: string): Promise<void>;
}

/** A view of one document during a transaction, including the transaction's own writes. */
export interface Transaction {
  get<T extends object>(collection: CollectionDefinition<T>, id: string): T | undefined;
  all<T extends object>(collection: CollectionDefinition<T>): readonly T[];
  /** @throws MeshError INVALID_ARGUMENT */
  put<T extends object>(collection: CollectionDefinition<T>, id: string, value: T): void;
  delete<T extends object>(collection: CollectionDefinition<T>, id: string): void;
}

/** Validates a value and converts it to the JSON that the document stores. */
export function toRecord<T extends object>(
  definition: CollectionDefinition<T>,
  id: string,
  value: T,
): string {
  if (id.length === 0 || id.length > MAX_KEY_LENGTH) {
    throw new MeshError(
      "INVALID_ARGUMENT",
      `Invalid id in ${definition.name}: must have 1 to ${MAX_KEY_LENGTH} characters`,
    );
  }
  const parsed = parseInput(definition.schema, value, `${definition.name} record`);
  const text = JSON.stringify(parsed);
  if (text.length > MAX_RECORD_LENGTH) {
    throw new MeshError(
      "INVALID_ARGUMENT",
      `Invalid ${definition.name} record: ${text.length} characters exceed the limit of ${MAX_RECORD_LENGTH}`,
    );
  }
  return text;
}

/** Parses and caches records as they are read, and logs each invalid one once. */
export class RecordReader {
  readonly #onInvalid: (collection: string, id: string, problem: string) => void;
  readonly #parsed = new Map<CollectionDefinition<object>, WeakMap<object, object | null>>();

  constructor(onInvalid: (collection: string, id: string, problem: string) => void) {
    this.#onInvalid = onInvalid;
  }

  /** @returns undefined if the record is missing or invalid */
  read<T extends object>(
    definition: CollectionDefinition<T>,
    id: string,
    document: SharedDocument | undefined,
  ): T | undefined {
    const cell = document?.cell(definition.name, id);
    if (cell === undefined) return undefined;
    let parsed = this.#parsed.get(definition);
    if (parsed === undefined) {
      parsed = new WeakMap();
      this.#parsed.set(definition, parsed);
    }
    let value = parsed.get(cell);
    if (value === undefined) {
      value = this.parse(definition, id, textOf(cell)) ?? null;
      parsed.set(cell, value);
    }
    return value === null ? undefined : (value as T);
  }

  /** Like `read`, but without the cache. */
  parse<T extends object>(definition: CollectionDefinition<T>, id: string, text: string): T | undefined {
    let json: unknown;
    try {
      json = JSON.parse(text);
    } catch (error) {
      this.#onInvalid(definition.name, id, (error as Error).message);
      return undefined;
    }
    const result = definition.schema.safeParse(json, { error: issueMessage });
    if (result.success) return deepFreeze(result.data);
    this.#onInvalid(definition.name, id, problemText(fieldProblems(result.error)));
    return undefined;
  }
}

/** Freezes a JSON value recursively, so that no reader can change what others read. */
function deepFreeze<T>(value: T): T {
  if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    for (const part of Object.values(value)) deepFreeze(part);
  }
  return value;
}
