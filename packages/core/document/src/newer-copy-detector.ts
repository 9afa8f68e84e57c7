import type { Logger, Unsubscribe } from "@pi-controller/runtime";
import type { Author } from "./author.ts";
import { inspectUpdate } from "./content/inspect-update.ts";
import { DocumentSet, type NodeReplica, nodeReplica } from "./document-set.ts";
import { isAhead, isFollowable, type Version } from "./generations.ts";
import { epochOf, generationOf } from "./names.ts";
import { type ReadonlyDocument, readonlyDocument } from "./scope-view.ts";

export type NewerCopyListener = (copy: ReadonlyDocument) => Promise<void>;

/** A version, with the digest that saves fetching an equal copy. */
interface Known extends Version {
  readonly digest?: string;
}

/** Recognises copies of this node's document that have writes which its disk has lost. */
export class NewerCopyDetector {
  readonly #author: Author;
  readonly #logger: Logger;
  readonly #listeners = new Set<NewerCopyListener>();
  #base: Known | undefined;
  /** The newest copy that this run has seen. */
  #newest: Known | undefined;
  #pending: NodeReplica | undefined;

  constructor(components: { readonly author: Author; readonly logger: Logger }) {
    this.#author = components.author;
    this.#logger = components.logger;
  }

  /** The last version on this disk that other nodes may have been given; undefined if there is none. */
  get base(): Version | undefined {
    return this.#base;
  }

  /** A newer copy that has not been handled yet. It is kept until then, because its sender may replace it. */
  get pending(): NodeReplica | undefined {
    return this.#pending;
  }

  open(base: Known | undefined): void {
    this.#base = base;
  }

  observe(listener: NewerCopyListener): Unsubscribe {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Whether another node's copy is worth fetching.
   *
   * @param digest if omitted, only other generations count
   */
  mayBeNewer(guid: string, digest?: string): boolean {
    return this.#isNewer(guid, (known) => digest !== undefined && digest !== known.digest);
  }

  /**
   * Makes a copy the pending one if it is newer. Ignores an invalid copy.
   *
   * @param update the whole of generation `guid`
   */
  offer(guid: string, update: Uint8Array): void {
    const copy = nodeReplica(this.#author.self, guid);
    const { document, isAuthor } = copy.replica;
    const inspection = inspectUpdate(update, { document, staged: new Map(), isAuthor });
    if (inspection.verdict === "fit") document.apply(inspection.update);
    else if (inspection.verdict !== "known") return;
    const version = versionOf(copy);
    if (!this.#isNewer(guid, (known) => isAhead(version, known))) return;
    this.#newest = version;
    this.#pending = copy;
  }

  /** Passes a copy to the listeners, one after the other. Rejects if one of them does. */
  async report(copy: NodeReplica): Promise<void> {
    const { self } = this.#author;
    const set = new DocumentSet({ logger: this.#logger });
    set.setNode(self, copy);
    const snapshot = readonlyDocument(set, { kind: "node", node: self });
    for (const listener of this.#listeners) await listener(snapshot);
  }

  noteHandled(): void {
    this.#pending = undefined;
  }

  /** @param isAheadOf compares the copy with a known version of the same generation */
  #isNewer(guid: string, isAheadOf: (known: Known) => boolean): boolean {
    if (epochOf(guid) === this.#author.epoch || !isFollowable(guid)) return false;
    const [base, newest] = [this.#base, this.#newest];
    const lead = (known: Known) => generationOf(guid) - generationOf(known.guid);
    if (base !== undefined && !(guid === base.guid ? isAheadOf(base) : lead(base) >= 0)) return false;
    if (newest === undefined) return true;
    if (guid === newest.guid) return isAheadOf(newest);
    // Two lost generations with one number have no order. Any fixed one keeps them from being reported in turns.
    return lead(newest) > 0 || (lead(newest) === 0 && guid > newest.guid);
  }
}

export function versionOf({ guid, client, replica: { document } }: NodeReplica): Known {
  const records = [...document.records()].length;
  return { guid, clock: document.clockOf(client), records, digest: document.digest() };
}
