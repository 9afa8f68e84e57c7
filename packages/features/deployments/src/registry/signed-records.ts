import type { Collection } from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import { errorMessage, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, parseInput, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { DeploymentsContext } from "../ports.ts";
import { digestOf, isSigned, type SignedCollection, type SignedRecord } from "./records.ts";

/** Irrelevant for a lasting decision: verification ignores the expiry. */
const SIGNED_FOR_MS = 1_000;

/** Who signed a value, and when. */
export const authorShape = { createdBy: z.string(), createdAtMs: z.int().min(0).max(Date.UTC(9999, 0)) };

export type Signer = Pick<CallContext, "requester" | "signIntent">;

export interface SignedRecordsComponents extends Pick<DeploymentsContext, "logger"> {
  readonly documents: { readonly mesh: Pick<DeploymentsContext["documents"]["mesh"], "collection"> };
  readonly signatures: Pick<DeploymentsContext["signatures"], "accepted">;
}

export interface SignedRecordsOptions<T> {
  readonly collection: SignedCollection;
  readonly schema: z.ZodType<T>;
  /** The id of a value's record. A copy under another id does not count. */
  readonly idOf: (value: T) => string;
}

/** One collection of the mesh document, of which only the records that a user has signed count. */
export class SignedRecords<T> {
  readonly #components: SignedRecordsComponents;
  readonly #options: SignedRecordsOptions<T>;
  readonly #records: Collection<SignedRecord>;
  /** The document returns the same object until a record changes. */
  readonly #verified = new WeakMap<SignedRecord, T>();
  readonly #reported = new WeakSet<SignedRecord>();

  constructor(components: SignedRecordsComponents, options: SignedRecordsOptions<T>) {
    this.#components = components;
    this.#options = options;
    this.#records = components.documents.mesh.collection(options.collection);
  }

  /** @returns the values of the valid records. A value stays the same object until its record changes */
  async read(): Promise<T[]> {
    const values: T[] = [];
    for (const record of this.#records.all()) {
      const value = this.#verified.get(record) ?? (await this.#verify(record));
      if (value !== undefined && this.recordOf(value) === record) values.push(value);
    }
    return values;
  }

  /** What the records that `read` has refused claim to contain. None of it can be trusted. */
  refused(): unknown[] {
    return this.#records
      .all()
      .filter((record) => this.#reported.has(record) && !this.#verified.has(record))
      .map(({ text }) => parseJson(text));
  }

  recordOf(value: T): SignedRecord | undefined {
    return this.#records.get(this.#options.idOf(value));
  }

  observe(listener: () => void): Unsubscribe {
    return this.#records.observe(listener);
  }

  /**
   * Signs a value in the caller's name, and stores it.
   *
   * @throws MeshError PERMISSION_DENIED if other nodes would not accept the signature; the errors of `Collection.put`
   */
  async put(value: T, call: Signer, hints: Pick<SignedRecord, "ancestors" | "clusters"> = {}): Promise<void> {
    const { collection, idOf, schema } = this.#options;
    const text = JSON.stringify(parseInput(schema, value, "record"));
    const signature = await call.signIntent(digestOf(collection, text), SIGNED_FOR_MS);
    const record = { text, signature, ...hints };
    if (!(await isSigned(this.#components.signatures, collection, record))) {
      const { resource, verb } = collection.right;
      throw new MeshError("PERMISSION_DENIED", `You need the right to ${verb} all ${resource}`);
    }
    await this.#records.put(idOf(value), record);
  }

  async delete(values: readonly T[]): Promise<void> {
    await Promise.all(values.map((value) => this.#records.delete(this.#options.idOf(value))));
  }

  async #verify(record: SignedRecord): Promise<T | undefined> {
    const { logger, signatures } = this.#components;
    const { collection, schema } = this.#options;
    try {
      if (!(await isSigned(signatures, collection, record)))
        throw new MeshError(
          "PERMISSION_DENIED",
          "The record is not signed by a user with the required right",
        );
      const value = parseInput(schema, parseJson(record.text), "record");
      this.#verified.set(record, value);
      return value;
    } catch (error) {
      if (!this.#reported.has(record))
        logger.warn(
          { collection: collection.name, reason: errorMessage(error) },
          "Ignoring an invalid record",
        );
      this.#reported.add(record);
      return undefined;
    }
  }
}
