import type { WritableDocument } from "@pi-controller/document";
import type { SignedValues } from "@pi-controller/feature/signed-collection";
import type { Signer } from "@pi-controller/feature/signing";
import { type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { displacedBy, expiredIn, type History, historiesOf, overruledIn } from "./history.ts";
import {
  keyOf,
  parseRevision,
  type Revision,
  type RevisionContent,
  revisionsCollection,
} from "./revision.ts";
import type { SignedRevisions } from "./signed-revisions.ts";

export interface FlagStoreComponents {
  readonly document: Pick<WritableDocument, "transact">;
  readonly revisions: SignedRevisions;
  /** Called when a revision that was current on this node loses to a concurrent one. */
  readonly onOverruled: (revision: Revision) => void;
}

export interface FlagState {
  /** The revisions with an accepted signature, by flag. It includes deleted flags. */
  readonly histories: ReadonlyMap<string, History>;
  readonly rejected: readonly Revision[];
}

/** Groups the signed revisions into histories, and keeps those short. It must start before the revisions do. */
export class FlagStore implements Service {
  readonly name = "flags";
  readonly #components: FlagStoreComponents;
  readonly #subscriptions = new Subscriptions();
  #state: FlagState = { histories: new Map(), rejected: [] };

  constructor(components: FlagStoreComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    this.#subscriptions.add(this.#components.revisions.observe((values) => this.#update(values)));
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
  }

  /** Without the revisions that are still being verified. */
  get current(): FlagState {
    return this.#state;
  }

  /** @returns the state after everything that has arrived so far is verified */
  async read(): Promise<FlagState> {
    await this.#components.revisions.settled();
    return this.#state;
  }

  observe(listener: () => void): Unsubscribe {
    return this.#components.revisions.observe(() => listener());
  }

  /** Whether a node that has never seen the revision would accept it now. */
  async hasCurrentSignature(revision: Revision): Promise<boolean> {
    return (await this.#components.revisions.problemOf(revision)) === undefined;
  }

  /**
   * Signs and stores a revision, and drops those that exceed the limits on history.
   *
   * @throws MeshError as `SignedCollection.put`
   */
  async add(content: RevisionContent, signer: Signer): Promise<Revision> {
    const { document, revisions } = this.#components;
    const record = await revisions.sign({ text: JSON.stringify(content) }, signer);
    const revision = parseRevision(record);
    if (revision === undefined) throw new MeshError("INTERNAL", "A signed flag revision is malformed");
    const { histories, rejected } = await this.read();
    const expired = expiredIn(historiesOf([revision, ...[...histories.values()].flat()]));
    await document.transact((transaction) => {
      for (const old of [...expired, ...displacedBy(revision, rejected)]) {
        // Its writer may have reused the key meanwhile.
        const stored = transaction.get(revisionsCollection, keyOf(old));
        if (stored?.signature === old.signature) transaction.delete(revisionsCollection, keyOf(old));
      }
      transaction.put(revisionsCollection, keyOf(revision), record);
    });
    await this.read();
    return revision;
  }

  #update({ ignored, inEffect }: SignedValues<Revision>): void {
    const before = this.#state.histories;
    this.#state = { histories: historiesOf(inEffect), rejected: ignored };
    for (const [name, history] of this.#state.histories) {
      const previous = before.get(name)?.[0];
      if (previous === undefined || previous.id === history[0].id) continue;
      if (overruledIn(history).some(({ id }) => id === previous.id)) this.#components.onOverruled(previous);
    }
  }
}
