import * as Y from "yjs";
import type { SharedDocument } from "./shared-document.ts";

/** One record put, as JSON, or deleted when `record` is undefined. */
export interface Write {
  readonly collection: string;
  readonly id: string;
  readonly record: string | undefined;
}

/**
 * What transactions want to write into one document, before it is written. Of several values for one id only
 * the last one counts, so that it leaves no tombstones of the others.
 */
export class Draft {
  readonly #document: SharedDocument;
  readonly #client: number;
  readonly #base: Draft | undefined;
  readonly #writes = new Map<string, Write>();

  /** @param base a draft of the same document that this one adds to, when it is merged */
  constructor(document: SharedDocument, client: number, base?: Draft) {
    this.#document = document;
    this.#client = client;
    this.#base = base;
  }

  record(collection: string, id: string): string | undefined {
    const write = this.#writes.get(keyOf(collection, id));
    return write === undefined ? (this.#base ?? this.#document).record(collection, id) : write.record;
  }

  /** Whether the record comes from this draft, or the one that it was forked from, and not from the document. */
  isWritten(collection: string, id: string): boolean {
    return this.#writes.has(keyOf(collection, id)) || this.#base?.isWritten(collection, id) === true;
  }

  ids(collection: string): readonly string[] {
    const ids = new Set((this.#base ?? this.#document).ids(collection));
    for (const write of this.#writes.values()) {
      if (write.collection !== collection) continue;
      if (write.record === undefined) ids.delete(write.id);
      else ids.add(write.id);
    }
    return [...ids];
  }

  /** @param record JSON; undefined deletes */
  write(collection: string, id: string, record: string | undefined): void {
    this.#writes.set(keyOf(collection, id), { collection, id, record });
  }

  /** A draft that sees this one's writes, and whose own ones count once it is merged. */
  fork(): Draft {
    return new Draft(this.#document, this.#client, this);
  }

  /** Gives its writes to the draft that it was forked from. */
  merge(): void {
    const base = this.#base;
    if (base === undefined) return;
    for (const [key, write] of this.#writes) base.#writes.set(key, write);
  }

  /** The writes that change something: writing what is there already costs nothing. */
  changes(): readonly Write[] {
    return [...this.#writes.values()].filter(
      ({ collection, id, record }) => record !== this.#document.record(collection, id),
    );
  }

  /** The Yjs update that does it, or undefined when nothing would change. */
  encode(): Uint8Array | undefined {
    const changes = this.changes();
    return changes.length === 0 ? undefined : encodeWrites(this.#document, this.#client, changes);
  }
}

function keyOf(collection: string, id: string): string {
  return `${collection}\0${id}`;
}

/**
 * The update that Yjs itself would make of these writes, without touching the document: it can be stored and
 * refused before anybody sees it. Yjs can only encode what it has applied already, and cannot take it back.
 *
 * Layout (Yjs update format 1): number of authors; for each the number of structs, author, first clock,
 * structs; then the deletions: number of authors; for each author, number of ranges, clock and length.
 *
 * @param client the author, whose state is complete in `document`
 * @param writes at most one for an id
 */
export function encodeWrites(document: SharedDocument, client: number, writes: readonly Write[]): Uint8Array {
  const firstClock = document.clockOf(client);
  const items: Y.Item[] = [];
  const deleted = new Map<number, { clock: number; length: number }[]>();
  for (const { collection, id, record } of writes) {
    const last = document.lastStruct(collection, id);
    if (last !== undefined && !last.deleted) {
      const ranges = deleted.get(last.client) ?? [];
      ranges.push({ clock: last.clock, length: 1 });
      deleted.set(last.client, ranges);
    }
    if (record === undefined) continue;
    const own = Y.createID(client, firstClock + items.length);
    const origin = last === undefined ? null : Y.createID(last.client, last.clock);
    // A name in place of the parent is what Yjs' own reader of updates puts there; the type does not say so.
    const parent = collection as unknown as Y.ID;
    items.push(new Y.Item(own, null, origin, null, null, parent, id, new Y.ContentAny([record])));
  }
  const encoder = new Y.UpdateEncoderV1();
  encoder.writeLen(items.length > 0 ? 1 : 0);
  if (items.length > 0) {
    encoder.writeLen(items.length);
    encoder.writeClient(client);
    encoder.writeLen(firstClock);
    for (const item of items) item.write(encoder, 0);
  }
  encoder.writeLen(deleted.size);
  for (const [author, ranges] of deleted) {
    encoder.writeClient(author);
    encoder.writeLen(ranges.length);
    // Yjs looks for them in ascending order.
    for (const range of ranges.sort((a, b) => a.clock - b.clock)) {
      encoder.writeDsClock(range.clock);
      encoder.writeDsLen(range.length);
    }
  }
  return encoder.toUint8Array();
}
