import { MAX_DOCUMENT_BYTES } from "../content/limits.ts";
import { SharedDocument, type Touched } from "../content/shared-document.ts";

/** A log is compacted into a snapshot after this many appended entries or bytes. */
const MAX_ENTRIES = 1000;
const MIN_BYTES = 256 * 1024;

/** A document together with the log that it is stored in. */
export class Replica {
  readonly log: string;
  readonly document = new SharedDocument();
  /** Whether a client id may write to this document. */
  readonly isAuthor: (client: number) => boolean;
  #snapshotBytes = 0;
  #appendedBytes = 0;
  #appended = 0;

  constructor(log: string, isAuthor: (client: number) => boolean) {
    this.log = log;
    this.isAuthor = isAuthor;
  }

  /** Log size: the document's size on disk, and roughly its size on the wire. */
  get bytes(): number {
    return this.#snapshotBytes + this.#appendedBytes;
  }

  /** Whether the log has grown enough to be compacted. */
  get wantsSnapshot(): boolean {
    // A large log must not double first, because writes are refused at the limit.
    const allowedBytes = Math.min(this.#snapshotBytes, (MAX_DOCUMENT_BYTES - this.#snapshotBytes) / 2);
    return this.#appended >= MAX_ENTRIES || this.#appendedBytes > Math.max(MIN_BYTES, allowedBytes);
  }

  /** Applies the entries read from the log. */
  load(entries: readonly Uint8Array[]): void {
    this.document.apply(...entries);
    const [first, ...rest] = entries;
    this.noteSnapshot(first?.length ?? 0);
    for (const entry of rest) this.#noteAppend(entry.length);
  }

  /** Applies updates that have been appended to the log. */
  apply(updates: readonly Uint8Array[]): Touched {
    for (const update of updates) this.#noteAppend(update.length);
    return this.document.apply(...updates);
  }

  noteSnapshot(bytes: number): void {
    this.#snapshotBytes = bytes;
    this.#appendedBytes = 0;
    this.#appended = 0;
  }

  #noteAppend(bytes: number): void {
    this.#appendedBytes += bytes;
    this.#appended++;
  }
}
