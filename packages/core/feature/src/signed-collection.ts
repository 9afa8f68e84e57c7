import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Collection, CollectionDefinition, WritableDocument } from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import {
  type Clock,
  Emitter,
  type Logger,
  type Random,
  Reconciler,
  type Service,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import type {
  RequiredRights,
  Signed,
  SignedRecord,
  SignedRecordSource,
  UserSignatures,
} from "./signatures.ts";
import { refusalOf, type Signer, signRecord } from "./signing.ts";

export interface SignedCollectionComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly documents: { readonly mesh: Pick<WritableDocument, "collection"> };
  readonly signatures: Pick<UserSignatures, "problemOf" | "wasAccepted">;
  /** `view` is replaced whenever users, rights or members change. */
  readonly trust: { readonly view: object; observe(listener: () => void): Unsubscribe };
}

/**
 * What becomes of a record whose signature is not valid, for example because its signer's access was stolen.
 *
 * - `ends`: no node acts on it. For records that make nodes install or run something new.
 * - `persists`: nodes that have accepted it keep it, and others ignore it. For settings whose loss would break the mesh.
 */
export type ReviewPolicy = "ends" | "persists";

/** About 30 ms on a Pi. Any member can write many records, and they must not block the event loop. */
const VERIFIED_PER_TURN = 50;

type Unsigned<Stored> = Omit<Stored, "signature">;

/**
 * @typeParam Stored a record as the mesh document has it
 * @typeParam Value what the feature works with
 */
export interface SignedCollectionOptions<Stored extends { readonly signature: string }, Value> {
  /** See `SignedRecordSource.kind`. */
  readonly kind: string;
  readonly collection: CollectionDefinition<Stored>;
  readonly inReview: ReviewPolicy;
  /** The SHA-256 that the user signs, in hexadecimal. It must differ from those of other collections, and never change. */
  readonly digestOf: (record: Unsigned<Stored>) => string;
  /** Called once for each record, which is not verified yet. @returns undefined if it is malformed */
  readonly parse: (record: Stored) => Value | undefined;
  /** A record counts only under this key, since a copy under another one would outlive its deletion. */
  readonly keyOf: (value: Value) => string;
  readonly rightsOf: (value: Value) => RequiredRights;
  /** See `SignedRecord.description`. */
  readonly describe: (value: Value) => string;
  /** See `SignedRecord.remove`. Without a remover, a record that this node ignores can still be discarded. */
  readonly removerOf?: (value: Value, all: SignedValues<Value>) => SignedRecord["remove"];
  /** See `SignedRecord.isObsolete`. */
  readonly isObsolete?: (value: Value, all: SignedValues<Value>) => boolean | Promise<boolean>;
}

export interface SignedValues<Value> {
  /** Those that this node must act on. */
  readonly inEffect: readonly Value[];
  /** Those that it must not act on. Nothing in them can be trusted. */
  readonly ignored: readonly Value[];
}

interface Entry<Stored, Value> extends Omit<Signed, "rights"> {
  readonly key: string;
  readonly record: Stored;
  readonly value: Value;
  /** The result of the last verification, which holds for one trust view and one set of rights. */
  check?: {
    readonly view: object;
    readonly rights: RequiredRights;
    readonly problem: Promise<SignatureProblem | undefined>;
  };
}

/**
 * A collection of the mesh document whose records users sign. List it in the feature's `services`, so that records are
 * verified as they arrive, and in its `signedRecords`. A value stays the same object until its record changes.
 */
export class SignedCollection<Stored extends { readonly signature: string }, Value = Stored>
  implements Service, SignedRecordSource
{
  readonly name: string;
  readonly kind: string;
  readonly #components: SignedCollectionComponents;
  readonly #options: SignedCollectionOptions<Stored, Value>;
  /** The document returns the same object until a record changes. */
  readonly #parsed = new WeakMap<Stored, Entry<Stored, Value> | undefined>();
  readonly #changed: Emitter<SignedValues<Value>>;
  readonly #subscriptions = new Subscriptions();
  readonly #reconciler: Reconciler;
  #announced: SignedValues<Value> = { inEffect: [], ignored: [] };

  constructor(components: SignedCollectionComponents, options: SignedCollectionOptions<Stored, Value>) {
    const { logger } = components;
    this.kind = options.kind;
    this.name = options.collection.name;
    this.#components = components;
    this.#options = options;
    this.#changed = new Emitter((error) => logger.error({ error }, `A listener for ${this.name} failed`));
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#announce(),
      failureMessage: `Could not verify ${this.name}`,
    });
  }

  async start(): Promise<void> {
    const verify = () => this.#reconciler.trigger();
    // The statement that introduces a signer may arrive after their record.
    this.#subscriptions.add(this.#records.observe(verify), this.#components.trust.observe(verify));
    verify();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  /** Calls back when the result of `read` has changed. */
  observe(listener: (values: SignedValues<Value>) => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Resolves once observers have been told about everything that has arrived so far. */
  settled(): Promise<void> {
    return this.#reconciler.settled();
  }

  /** @returns the well-formed records, in the order of their keys */
  async read(): Promise<SignedValues<Value>> {
    const inEffect: Value[] = [];
    const ignored: Value[] = [];
    let verified = 0;
    for (const entry of this.#entries()) {
      const { check } = entry;
      ((await this.#isInEffect(entry)) ? inEffect : ignored).push(entry.value);
      if (entry.check !== check && ++verified % VERIFIED_PER_TURN === 0) await setImmediate();
    }
    return { inEffect, ignored };
  }

  /** @returns undefined if there is no such record, or it is not in effect */
  async get(key: string): Promise<Value | undefined> {
    const entry = this.#entryOf(this.#records.get(key));
    return entry?.key === key && (await this.#isInEffect(entry)) ? entry.value : undefined;
  }

  /** Why a node that has never seen this record would refuse it. @returns undefined if it would accept it */
  async problemOf(record: Stored): Promise<SignatureProblem | undefined> {
    const entry = this.#entryOf(record);
    return entry === undefined ? "invalid" : this.#verify(entry);
  }

  /**
   * Signs a record as the caller, without storing it.
   *
   * @throws MeshError INVALID_ARGUMENT if it is malformed; PERMISSION_DENIED if other nodes would refuse the signature
   */
  async sign(unsigned: Unsigned<Stored>, signer: Signer): Promise<Stored> {
    return (await this.#sign(unsigned, signer)).record;
  }

  /** Signs a record as the caller, and stores it. @throws MeshError as `sign` and `Collection.put` */
  async put(unsigned: Unsigned<Stored>, signer: Signer): Promise<void> {
    const { key, record } = await this.#sign(unsigned, signer);
    await this.#records.put(key, record);
  }

  /** @throws MeshError as `Collection.delete` */
  delete(key: string): Promise<void> {
    return this.#records.delete(key);
  }

  /** Signs a value's record again as the caller, unless it has changed since it was read. @throws MeshError as `put` */
  async #keep(value: Value, signer: Signer): Promise<void> {
    const entry = this.#currentEntryOf(value);
    if (entry === undefined) return;
    const { signature, ...unsigned } = entry.record;
    const kept = await this.sign(unsigned, signer);
    if (this.#records.get(entry.key)?.signature === signature) await this.#records.put(entry.key, kept);
  }

  /**
   * Deletes a value's record and nothing else, unless it has changed since it was read.
   *
   * @throws MeshError PERMISSION_DENIED if the caller lacks the rights to sign it
   */
  async discard(value: Value, { requester }: Pick<CallContext, "requester">): Promise<void> {
    const refusal = refusalOf(requester, this.#options.rightsOf(value));
    if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
    const entry = this.#currentEntryOf(value);
    if (entry !== undefined) await this.delete(entry.key);
  }

  async list(): Promise<readonly SignedRecord[]> {
    const { describe, isObsolete, removerOf, rightsOf } = this.#options;
    const all = await this.read();
    const listed: SignedRecord[] = [];
    for (const entry of this.#entries()) {
      const { digest, key, signature, value } = entry;
      const problem = await this.#verify(entry);
      const isInEffect = await this.#isInEffect(entry);
      const discard = isInEffect ? undefined : (call: CallContext) => this.discard(value, call);
      // Removing a forgery must not delete the genuine object that it names.
      const isForged = !isInEffect && problem === "invalid";
      listed.push({
        key,
        signature,
        digest,
        rights: rightsOf(value),
        description: describe(value),
        problem,
        isInEffect,
        isObsolete: (await isObsolete?.(value, all)) ?? false,
        keep: (call) => this.#keep(value, call),
        remove: isForged ? discard : (removerOf?.(value, all) ?? discard),
      });
    }
    return listed;
  }

  get #records(): Collection<Stored> {
    return this.#components.documents.mesh.collection(this.#options.collection);
  }

  #entries(): Entry<Stored, Value>[] {
    const records = this.#records;
    return records.all().flatMap((record) => {
      const entry = this.#entryOf(record);
      return entry !== undefined && records.get(entry.key) === record ? [entry] : [];
    });
  }

  #currentEntryOf(value: Value): Entry<Stored, Value> | undefined {
    const entry = this.#entryOf(this.#records.get(this.#options.keyOf(value)));
    return entry?.value === value ? entry : undefined;
  }

  #entryOf(record: Stored | undefined): Entry<Stored, Value> | undefined {
    if (record === undefined) return undefined;
    if (!this.#parsed.has(record)) this.#parsed.set(record, this.#parse(record));
    return this.#parsed.get(record);
  }

  #parse(record: Stored): Entry<Stored, Value> | undefined {
    const { digestOf, keyOf, parse } = this.#options;
    const value = parse(record);
    if (value === undefined) return undefined;
    const { signature, ...unsigned } = record;
    return { key: keyOf(value), record, value, signature, digest: digestOf(unsigned) };
  }

  #verify(entry: Entry<Stored, Value>): Promise<SignatureProblem | undefined> {
    const { signatures, trust } = this.#components;
    const { digest, signature, value } = entry;
    const rights = this.#options.rightsOf(value);
    if (entry.check?.view !== trust.view || !isDeepStrictEqual(entry.check.rights, rights))
      entry.check = {
        view: trust.view,
        rights,
        problem: signatures.problemOf({ digest, rights, signature }),
      };
    return entry.check.problem;
  }

  async #isInEffect(entry: Entry<Stored, Value>): Promise<boolean> {
    // Checking this first also avoids verifying every record at startup.
    if (
      this.#options.inReview === "persists" &&
      (await this.#components.signatures.wasAccepted(entry.digest))
    )
      return true;
    return (await this.#verify(entry)) === undefined;
  }

  async #sign(unsigned: Unsigned<Stored>, signer: Signer): Promise<Entry<Stored, Value>> {
    const signature = await signRecord(signer, this.#options.digestOf(unsigned));
    const entry = this.#parse({ ...unsigned, signature } as Stored);
    if (entry === undefined) throw new MeshError("INVALID_ARGUMENT", `Invalid ${this.name} record`);
    if ((await this.#verify(entry)) === undefined) return entry;
    const required = this.#options.rightsOf(entry.value);
    const rights = "anyOf" in required ? required.anyOf.slice(0, 1) : required;
    const needed = rights.map(
      ({ name, resource, verb }) => `${verb} ${name === undefined ? `all ${resource}` : name}`,
    );
    throw new MeshError("PERMISSION_DENIED", `You need the right to ${needed.join(" and ")}`, {
      manual: "concepts/signatures",
    });
  }

  async #announce(): Promise<void> {
    const before = this.#announced;
    const now = await this.read();
    this.#announced = now;
    if (!isSame(before.inEffect, now.inEffect) || !isSame(before.ignored, now.ignored))
      this.#changed.emit(now);
  }
}

function isSame<Value>(a: readonly Value[], b: readonly Value[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index]);
}
