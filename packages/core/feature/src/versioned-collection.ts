import type { Collection, CollectionDefinition } from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import { Reconciler, SerialQueue, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import type { Conflict } from "./conflicts.ts";
import { type Edit, newWriter, nextLineage } from "./lineage.ts";
import { type ConflictOptions, LostRecords } from "./lost-records.ts";
import type { RequiredRights, SignedRecord, SignedRecordSource } from "./signatures.ts";
import type { SignedCollectionComponents } from "./signed-collection.ts";
import { refusalOf, type Signer, signRecord } from "./signing.ts";
import type { StateMap } from "./state/index.ts";

/** How far a version may be ahead of the Unix time in ms. A century allows for any clock that is merely wrong. */
export const MAX_VERSION_LEAD = 100 * 365 * 86_400_000;

/** How far a cautious edit's version is ahead of the time in ms. It beats ordinary edits even if their node's clock is a year fast. */
const CAUTIOUS_LEAD = 2 * 365 * 86_400_000;

/**
 * The version for a user's edit. It follows the time, so that the later of two concurrent edits wins.
 *
 * @param latest the version that it replaces
 * @param isCautious the edit withdraws access or keeps a protection, and so beats those that do not
 */
export function editVersion(latest: number, nowMs: number, isCautious: boolean): number {
  return Math.max(latest + 1, Math.floor(nowMs) + (isCautious ? CAUTIOUS_LEAD : 0));
}

/** Its schema needs the `lineageField`. */
export interface Versioned extends Edit {
  /** 0 stands for a value from before the setting was signed. */
  readonly version: number;
  /** Null or empty if there is none. Such a record is not listed, and not written back to the document. */
  readonly signature: string | null;
}

/** Port: the records that this node has accepted, stored where other members cannot change them. */
export interface OwnCopy<Stored> {
  all(): readonly Stored[];
  get(key: string): Stored | undefined;
  /** Called for a newer version, or for the same version with another signature. Calls never overlap. */
  put(key: string, record: Stored): Promise<void>;
  /** For a copy whose `put` changes only memory, so that many records can share a write. Resolves once all are written. */
  flush?(): Promise<void>;
}

/** Keeps the own copy in a state file. */
export function ownCopyIn<Stored>(file: StateMap<Stored>): OwnCopy<Stored> {
  return {
    all: () => file.values(),
    get: (key) => file.get(key),
    put: (key, record) => file.set(key, record),
  };
}

export interface VersionedCollectionComponents extends SignedCollectionComponents {
  readonly documents: SignedCollectionComponents["documents"] & { readonly localRefusal?: Error | undefined };
  /** Unix time in ms. */
  readonly now: () => number;
}

export interface VersionedCollectionOptions<Stored extends Versioned> {
  /** See `SignedRecordSource.kind`. */
  readonly kind: string;
  readonly collection: CollectionDefinition<Stored>;
  readonly copy: OwnCopy<Stored>;
  /** The SHA-256 that the user signs, in hexadecimal. It must cover the version, and ignore `signature` and `lineage`. */
  readonly digestOf: (record: Omit<Stored, "signature">) => string;
  readonly keyOf: (record: Stored) => string;
  readonly rightsOf: (record: Stored) => RequiredRights;
  /** See `SignedRecord.description`. */
  readonly describe: (record: Stored) => string;
  /** Whether it deletes the setting or restores its default. Such a record stays, so that no node brings back an older one. */
  readonly isDeletion: (record: Stored) => boolean;
  /** See `SignedRecord.remove`. Without a remover, a record that this node has not accepted can still be discarded. */
  readonly removerOf: (record: Stored) => SignedRecord["remove"];
  /** How lost edits are shown and restored. */
  readonly conflicts: ConflictOptions<Stored>;
  /** Called at the end of each pass of the service. */
  readonly onReconciled?: () => Promise<void>;
  /** Decides between different records of the same version. By default the greater digest wins. */
  readonly winsTie?: (record: Stored, other: Stored) => boolean;
  /** Whether the feature obeys the restrictions in a record even while it is `unverified`. */
  readonly restricts?: (record: Stored) => boolean;
}

interface Check {
  readonly view: object;
  readonly problem: Promise<SignatureProblem | undefined>;
}

/**
 * Signed settings of which the newest version counts. Each node keeps its own copy of what it has verified, and writes that
 * back if a member deletes it from the mesh document or rolls it back. An accepted record stays in effect while it is up
 * for review, and one that loses to a concurrent edit becomes a conflict. Either start this as a service, or call `reconcile`.
 */
export class VersionedCollection<Stored extends Versioned> implements Service, SignedRecordSource {
  readonly name: string;
  readonly kind: string;
  readonly lost: LostRecords<Stored>;
  readonly #components: VersionedCollectionComponents;
  readonly #options: VersionedCollectionOptions<Stored>;
  readonly #digests = new WeakMap<Stored, string>();
  readonly #checks = new WeakMap<Stored, Check>();
  readonly #writes = new SerialQueue();
  readonly #subscriptions = new Subscriptions();
  readonly #reconciler: Reconciler;
  /** This run's id in lineages. */
  #writer: string | undefined;

  constructor(components: VersionedCollectionComponents, options: VersionedCollectionOptions<Stored>) {
    this.kind = options.kind;
    this.name = options.collection.name;
    this.#components = components;
    this.#options = options;
    this.lost = new LostRecords(components, options, {
      get: (key) => options.copy.get(key),
      digestOf: (record) => this.#digestOf(record),
      isNewer: (record, other) => this.#isNewer(record, other),
      problemOf: (record) => this.problemOf(record),
      repeat: (record, call) => this.#repeat(record, call),
    });
    this.#reconciler = new Reconciler(components, {
      pass: () => this.reconcile(),
      failureMessage: `Could not update this node's copy of ${this.name}`,
    });
  }

  /** The own copy must be loaded by now. */
  async start(): Promise<void> {
    const reconcile = () => this.#reconciler.trigger();
    // The statement that introduces a signer may arrive after their record.
    this.#subscriptions.add(
      this.#document.observe(reconcile),
      this.lost.observe(reconcile),
      this.#components.trust.observe(reconcile),
    );
    reconcile();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
    await this.#writes.drained();
    await this.#options.copy.flush?.();
  }

  /** Resolves once the service has handled everything that has arrived so far. */
  settled(): Promise<void> {
    return this.#reconciler.settled();
  }

  /** The document's records that are newer than this node's own. Anybody may have written them. */
  unverified(): readonly Stored[] {
    const { keyOf } = this.#options;
    return this.#document.all().filter((record) => this.unverifiedAt(keyOf(record)) === record);
  }

  unverifiedAt(key: string): Stored | undefined {
    const record = this.#published(key);
    return record !== undefined && this.#isNewer(record, this.#options.copy.get(key)) ? record : undefined;
  }

  /**
   * The lowest version that replaces a record. An unverified one counts, because other nodes may have accepted it. But it
   * counts only up to the current time, so that a forgery cannot use up the versions.
   */
  nextVersion(key: string): number {
    return this.#latestVersion(key, Math.floor(this.#components.now())) + 1;
  }

  /** See `editVersion`. */
  newVersion(key: string, { isCautious = false }: { readonly isCautious?: boolean } = {}): number {
    const nowMs = Math.floor(this.#components.now());
    return editVersion(this.#latestVersion(key, nowMs + CAUTIOUS_LEAD), nowMs, isCautious);
  }

  #latestVersion(key: string, maxUnverified: number): number {
    const claimed = Math.min(this.#published(key)?.version ?? 0, maxUnverified);
    return Math.max(this.#options.copy.get(key)?.version ?? 0, claimed);
  }

  /** Verifies a record's signature, once for each state of users and members. @returns undefined if it is valid */
  async problemOf(record: Stored): Promise<SignatureProblem | undefined> {
    const { signatures, trust } = this.#components;
    const { signature } = record;
    if (!signature) return "invalid";
    let check = this.#checks.get(record);
    if (check?.view !== trust.view) {
      const signed = { signature, digest: this.#digestOf(record), rights: this.#options.rightsOf(record) };
      check = { view: trust.view, problem: signatures.problemOf(signed) };
      this.#checks.set(record, check);
    }
    return check.problem;
  }

  /** Whether a record from another node is safe to `keep`. */
  async isAcceptable(record: Stored): Promise<boolean> {
    const { copy, keyOf } = this.#options;
    if (!this.#isNewer(record, copy.get(keyOf(record)))) return true;
    return (await this.problemOf(record)) === undefined;
  }

  /**
   * Signs an edit of this node's record as the caller, without storing it.
   *
   * @param seen the record that the caller has seen, if it is not this node's own
   * @throws MeshError PERMISSION_DENIED if other nodes would refuse it; the disk's error if this node runs from memory
   */
  sign(unsigned: Omit<Stored, "signature">, signer: Signer, seen?: Stored): Promise<Stored> {
    const { copy, keyOf } = this.#options;
    const draft = unsigned as Stored;
    this.#writer ??= newWriter(this.#components.random);
    const lineage = nextLineage(seen ?? copy.get(keyOf(draft)), this.#writer, draft.version);
    return this.#sign({ ...draft, lineage }, signer);
  }

  async #sign(unsigned: Omit<Stored, "signature">, signer: Signer): Promise<Stored> {
    // The own copy would take the record, which would then be in effect although publishing it has failed.
    const { localRefusal } = this.#components.documents;
    if (localRefusal !== undefined) throw localRefusal;
    const signature = await signRecord(signer, this.#options.digestOf(unsigned));
    const record = { ...unsigned, signature } as Stored;
    if ((await this.problemOf(record)) === undefined) return record;
    throw new MeshError("PERMISSION_DENIED", "You do not have the rights to sign this setting", {
      manual: "concepts/signatures",
    });
  }

  /** Stores a trusted record in the own copy, unless that has the same or a newer one. */
  keep(record: Stored): Promise<void> {
    return this.keepAll([record]);
  }

  /** Like `keep`. The records share one write if the own copy has `flush`. */
  async keepAll(records: readonly Stored[]): Promise<void> {
    for (const record of records) await this.#putIfNewer(record);
    await this.#options.copy.flush?.();
  }

  #putIfNewer(record: Stored): Promise<void> {
    const { copy, keyOf } = this.#options;
    return this.#writes.run(async () => {
      const own = copy.get(keyOf(record));
      if (this.#isNewer(record, own)) {
        if (own !== undefined) await this.lost.addIfConcurrent(own, record);
        await copy.put(keyOf(record), record);
      } else if (own !== undefined && record.lineage?.writer === this.#writer) {
        // Another node's edit arrived while this one was being signed.
        await this.lost.addIfConcurrent(record, own);
      }
    });
  }

  /** For `Feature.conflicts`. */
  conflicts(): Promise<Conflict[]> {
    return this.lost.conflicts();
  }

  /** Writes this node's record to the document. Unlike `reconcile`, it also replaces a forgery with a higher version. */
  async publish(key: string): Promise<void> {
    const own = this.#options.copy.get(key);
    await (own?.signature ? this.#document.put(key, own) : this.#document.delete(key));
  }

  /** Keeps the document's newer records that it can verify. It waits for a peer only to list a lost edit, for up to 3 s. */
  async adopt(): Promise<void> {
    const records = this.unverified();
    for (const record of records) if (await this.isAcceptable(record)) await this.#putIfNewer(record);
    if (records.length > 0) await this.#options.copy.flush?.();
  }

  /** Adopts newer records, and writes back those that the document has lost. */
  async reconcile(): Promise<void> {
    const { copy, keyOf } = this.#options;
    await this.adopt();
    await this.reconcileSignatures();
    for (const key of copy.all().map(keyOf)) {
      const own = copy.get(key);
      if (own?.signature && this.#isNewer(own, this.#published(key))) await this.publish(key);
    }
    await this.lost.settleRepeated();
    await this.#options.onReconciled?.();
  }

  /** Where the document and the own copy differ only in the signature, as after a review, gives both the valid one. */
  async reconcileSignatures(): Promise<void> {
    const { copy, keyOf } = this.#options;
    for (const own of copy.all()) {
      const key = keyOf(own);
      const published = this.#published(key);
      if (!this.#isResigned(published, own)) continue;
      if (await this.#hasBetterSignature(published, own)) await this.#resign(own, published);
      else if ((await this.problemOf(own)) === undefined && this.#published(key) === published)
        await this.publish(key);
    }
  }

  async list(): Promise<readonly SignedRecord[]> {
    const { copy, keyOf } = this.#options;
    const listed: SignedRecord[] = [];
    for (const own of copy.all()) {
      const published = this.#published(keyOf(own));
      // A change of password has to carry over the signature that joining nodes will find in the document.
      const isRenewed = this.#isResigned(published, own) && (await this.#hasBetterSignature(published, own));
      listed.push(...(await this.#listed(isRenewed ? published : own, { isAccepted: true })));
    }
    for (const record of this.unverified())
      listed.push(...(await this.#listed(record, { isAccepted: false })));
    // A change of password has to carry these over too, or a node that has never seen one could not list it.
    for (const { id, key, record } of await this.lost.verified()) {
      for (const each of await this.#listed(record, { isAccepted: false }))
        listed.push({
          ...each,
          key: `${key} (lost ${id})`,
          isInEffect: false,
          isObsolete: true,
          remove: undefined,
        });
    }
    return listed;
  }

  async #listed(record: Stored, { isAccepted }: { readonly isAccepted: boolean }): Promise<SignedRecord[]> {
    const { copy, describe, isDeletion, keyOf, removerOf, restricts, rightsOf } = this.#options;
    if (!record.signature) return [];
    const key = keyOf(record);
    const own = copy.get(key);
    const problem = await this.problemOf(record);
    const hasOwnSetting = own !== undefined && !isDeletion(own);
    const discard = isAccepted ? undefined : (call: CallContext) => this.#discard(record, call);
    // Removing a forgery must not delete the genuine setting that it names.
    const mayBeForged = !isAccepted && (problem === "invalid" || (hasOwnSetting && own.version > 0));
    const isRemovable = !isDeletion(record) && !mayBeForged;
    return [
      {
        key: isAccepted ? key : `${key} (unverified)`,
        signature: record.signature,
        digest: this.#digestOf(record),
        rights: rightsOf(record),
        description: describe(record),
        problem,
        isInEffect: isAccepted || (restricts?.(record) ?? false),
        isObsolete: isDeletion(record) && !hasOwnSetting,
        keep: (call) => this.#signAgain(record, call),
        remove: (isRemovable ? removerOf(record) : undefined) ?? discard,
      },
    ];
  }

  async #repeat(lost: Stored, call: CallContext): Promise<void> {
    const key = this.#options.keyOf(lost);
    const record = await this.sign({ ...lost, version: this.newVersion(key) }, call);
    call.beginChange?.();
    await this.keep(record);
    await this.publish(key);
  }

  async #signAgain(record: Stored, signer: Signer): Promise<void> {
    const { copy, keyOf } = this.#options;
    const key = keyOf(record);
    const isUnverified = () => this.unverifiedAt(key) === record;
    if (isUnverified() && record.version > this.#components.now() + MAX_VERSION_LEAD) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        "This record's version is so high that no change could replace it. Remove it instead",
      );
    }
    const signed = await this.#sign(record, signer);
    if (isUnverified()) await this.keep(signed);
    const own = copy.get(key);
    if (own === undefined || this.#digestOf(own) !== this.#digestOf(record)) return;
    // The document goes first, because a valid signature there would replace the new one in the own copy.
    await this.#document.put(key, { ...own, lineage: signed.lineage, signature: signed.signature });
    await this.#resign(record, signed);
  }

  async #discard(record: Stored, { requester }: CallContext): Promise<void> {
    const { keyOf, rightsOf } = this.#options;
    const refusal = refusalOf(requester, rightsOf(record));
    if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
    if (this.unverifiedAt(keyOf(record)) === record) await this.publish(keyOf(record));
  }

  /**
   * Replaces the signature in the own copy, if that still has the same content. The lineage goes with it, so that nodes which
   * made the same edit at once end with one record.
   */
  #resign(record: Stored, { lineage = record.lineage, signature }: Stored): Promise<void> {
    const { copy, keyOf } = this.#options;
    return this.#writes.run(async () => {
      const own = copy.get(keyOf(record));
      if (own !== undefined && own.signature !== signature && this.#digestOf(own) === this.#digestOf(record))
        await copy.put(keyOf(record), { ...own, lineage, signature });
      await copy.flush?.();
    });
  }

  #isResigned(published: Stored | undefined, own: Stored): published is Stored {
    if (published === undefined || published.signature === own.signature) return false;
    return this.#digestOf(published) === this.#digestOf(own);
  }

  /** A valid signature in the document always wins, so that all nodes agree. One that is up for review is still better than none. */
  async #hasBetterSignature(published: Stored, own: Stored): Promise<boolean> {
    const problem = await this.problemOf(published);
    return problem === undefined || (!own.signature && problem !== "invalid");
  }

  /** Concurrent changes can have the same version, and every node must pick the same one. */
  #isNewer(record: Stored, other: Stored | undefined): boolean {
    if (other === undefined) return true;
    if (record.version !== other.version) return record.version > other.version;
    return this.#options.winsTie?.(record, other) ?? this.#digestOf(record) > this.#digestOf(other);
  }

  #digestOf(record: Stored): string {
    const digest = this.#digests.get(record) ?? this.#options.digestOf(record);
    this.#digests.set(record, digest);
    return digest;
  }

  /** A record counts only under its own key. */
  #published(key: string): Stored | undefined {
    const record = this.#document.get(key);
    return record !== undefined && this.#options.keyOf(record) === key ? record : undefined;
  }

  get #document(): Collection<Stored> {
    return this.#components.documents.mesh.collection(this.#options.collection);
  }
}
