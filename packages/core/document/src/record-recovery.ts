import { keyOf, type Write, writesOf } from "./content/draft.ts";
import { SharedDocument } from "./content/shared-document.ts";

/** Restores this node's records from other nodes' copies, after it has started with an empty store. */
export class RecordRecovery {
  readonly #deleted = new Set<string>();
  /** The copy that was taken last. Records that differ from it have been written here since. */
  #taken = new SharedDocument();

  /** Call for writes before the first exchange. The document alone does not show what was written and deleted again. */
  noteWrites(writes: readonly Write[]): void {
    for (const { collection, id, record } of writes) {
      if (record === undefined) this.#deleted.add(keyOf(collection, id));
    }
  }

  /** The writes that make `ours` equal to `theirs`, except for the keys that this node has written. */
  changesFrom(theirs: SharedDocument, ours: SharedDocument): readonly Write[] {
    const isUnwritten = ({ collection, id }: Write) =>
      !this.#deleted.has(keyOf(collection, id)) &&
      ours.record(collection, id) === this.#taken.record(collection, id);
    return [...writesOf(this.#taken), ...writesOf(theirs)]
      .filter(isUnwritten)
      .map(({ collection, id }) => ({ collection, id, record: theirs.record(collection, id) }));
  }

  noteTaken(theirs: SharedDocument): void {
    this.#taken = theirs;
  }
}
