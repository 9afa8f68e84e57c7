import type { Collection, WritableDocument } from "@pi-controller/document";
import type { MeshContext, UserSignatures } from "@pi-controller/feature";
import { Emitter, Reconciler, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { displacedBy, expiredIn, type History, historiesOf, overruledIn } from "./history.ts";
import {
  accessFor,
  keyOf,
  parseRevision,
  type Revision,
  type RevisionRecord,
  revisionsCollection,
} from "./revision.ts";

export interface FlagStoreComponents extends Pick<MeshContext, "clock" | "logger" | "random"> {
  readonly document: WritableDocument;
  readonly signatures: Pick<UserSignatures, "accepted" | "current">;
  /** `view` is replaced whenever users, rights or members change. */
  readonly trust: { readonly view: object; observe(listener: () => void): Unsubscribe };
  /** Called when a revision that was current on this node loses to a concurrent one. */
  readonly onOverruled: (revision: Revision) => void;
}

export interface FlagState {
  /** The revisions with an accepted signature, by flag. It includes deleted flags. */
  readonly histories: ReadonlyMap<string, History>;
  readonly rejected: readonly Revision[];
}

/** Cached results of signature checks, which hold for one trust view. */
interface SignatureChecks {
  readonly view: object;
  readonly rejected: WeakSet<Revision>;
  readonly current: WeakMap<Revision, boolean>;
}

/** The revisions in the mesh document whose signatures this node accepts. */
export class FlagStore implements Service {
  readonly name = "flags";
  readonly #components: FlagStoreComponents;
  readonly #records: Collection<RevisionRecord>;
  readonly #reconciler: Reconciler;
  readonly #changed: Emitter<void>;
  readonly #parsed = new WeakMap<RevisionRecord, Revision | undefined>();
  readonly #subscriptions = new Subscriptions();
  #checks: SignatureChecks | undefined;
  #state: FlagState = { histories: new Map(), rejected: [] };

  constructor(components: FlagStoreComponents) {
    const { document, logger } = components;
    this.#components = components;
    this.#records = document.collection(revisionsCollection);
    this.#changed = new Emitter((error) => logger.error({ error }, "A flag listener failed"));
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#verifyAll(),
      failureMessage: "Could not verify the flags",
    });
  }

  /** Verifies revisions as they arrive, while their signers are still valid. */
  async start(): Promise<void> {
    const verify = () => this.#reconciler.trigger();
    // The statement that introduces a signer may arrive after their revision.
    this.#subscriptions.add(this.#records.observe(verify), this.#components.trust.observe(verify));
    this.#reconciler.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  /** @returns the state after everything that has arrived so far is verified */
  async read(): Promise<FlagState> {
    await this.#reconciler.settled();
    return this.#state;
  }

  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Whether a node that has never seen the revision would accept it now. */
  async hasCurrentSignature(revision: Revision): Promise<boolean> {
    const { current } = this.#currentChecks();
    const isSigned = this.#components.signatures.current(accessFor(revision));
    const result = current.get(revision) ?? (await isSigned(revision.signature, revision.digest));
    current.set(revision, result);
    return result;
  }

  /** Stores a revision, and drops those that exceed the limits on history. @throws MeshError as `Collection.put` */
  async add(revision: Revision): Promise<void> {
    const { histories, rejected } = await this.read();
    const expired = expiredIn(historiesOf([revision, ...[...histories.values()].flat()]));
    await this.#components.document.transact((transaction) => {
      for (const old of [...expired, ...displacedBy(revision, rejected)]) {
        // Its writer may have reused the key meanwhile.
        const stored = transaction.get(revisionsCollection, keyOf(old));
        if (stored?.signature === old.signature) transaction.delete(revisionsCollection, keyOf(old));
      }
      const { signature, text } = revision;
      transaction.put(revisionsCollection, keyOf(revision), { text, signature });
    });
    await this.read();
  }

  async #verifyAll(): Promise<void> {
    const { rejected: knownBad } = this.#currentChecks();
    const accepted: Revision[] = [];
    const rejected: Revision[] = [];
    for (const record of this.#records.all()) {
      const revision = this.#parse(record);
      if (revision === undefined) continue;
      const isSigned = this.#components.signatures.accepted(accessFor(revision));
      const isAccepted = !knownBad.has(revision) && (await isSigned(revision.signature, revision.digest));
      if (!isAccepted) knownBad.add(revision);
      (isAccepted ? accepted : rejected).push(revision);
    }
    const before = this.#state.histories;
    this.#state = { histories: historiesOf(accepted), rejected };
    this.#reportOverruled(before);
    this.#changed.emit();
  }

  #reportOverruled(before: FlagState["histories"]): void {
    for (const [name, history] of this.#state.histories) {
      const previous = before.get(name)?.[0];
      if (previous === undefined || previous.id === history[0].id) continue;
      if (overruledIn(history).some(({ id }) => id === previous.id)) this.#components.onOverruled(previous);
    }
  }

  #parse(record: RevisionRecord): Revision | undefined {
    if (!this.#parsed.has(record)) this.#parsed.set(record, parseRevision(record));
    return this.#parsed.get(record);
  }

  #currentChecks(): SignatureChecks {
    const { view } = this.#components.trust;
    if (this.#checks?.view !== view) this.#checks = { view, rejected: new WeakSet(), current: new WeakMap() };
    return this.#checks;
  }
}
