import type { NodeId } from "@pi-controller/schema";
import type { DocumentSet } from "../document-set.ts";

/** Tracks the members that run 0.1.0, which switch only to generations that are announced. */
export class OlderMembers {
  readonly #set: DocumentSet;
  /** Peers whose last answer came from 0.1.0. After a rollback, their entries may still be those of a newer release. */
  readonly #answered = new Set<NodeId>();

  constructor(set: DocumentSet) {
    this.#set = set;
  }

  /** @param follows whether the peer says that it switches to higher generations by itself */
  noteAnswer(peer: NodeId, follows: boolean): void {
    if (follows) this.#answered.delete(peer);
    else this.#answered.add(peer);
  }

  exist(): boolean {
    const isOlder = (node: NodeId) => this.#answered.has(node) || this.#set.announced(node)?.follows !== true;
    return this.#set.announcedNodes().some(isOlder);
  }
}
