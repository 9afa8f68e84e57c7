import { MAX_DOCUMENT_BYTES } from "../content/limits.ts";
import { SharedDocument, type Touched } from "../content/shared-document.ts";

/** A log is compacted into a snapshot after this many appended entries or bytes. */
const MAX_ENTRIES = 1000;
const MIN_BYTES = 256 * 1024;
/** The content of a smaller log is never measured. */
const MEASURED_BYTES = MAX_DOCUMENT_BYTES / 4;
/** Users are warned of a document with more content. */
const CROWDED_BYTES = 0.75 * MAX_DOCUMENT_BYTES;

/** What fills a document that is nearly full. */
export interface Crowding {
  readonly bytes: number;
  readonly maxBytes: number;
  /** Up to three, largest first. */
  readonly largest: readonly { readonly collection: string; readonly bytes: number }[];
}

/** A document together with the log that it is stored in. */
export class Replica {
  readonly log: string;
  readonly document = new SharedDocument();
  /** Whether a client id may write to this document. */
  readonly isAuthor: (client: number) => boolean;
  #snapshotBytes = 0;
  #appendedBytes = 0;
  #appended = 0;
  /** By how much the content has shrunk since the snapshot. */
  #freedBytes = 0;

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
    if (this.#appended >= MAX_ENTRIES || this.#freedBytes > this.bytes / 8) return true;
    // A large log does not double first, since all of it is read at each start.
    return this.#appendedBytes > Math.max(MIN_BYTES, Math.min(this.#snapshotBytes, MEASURED_BYTES / 2));
  }

  /** Undefined while there is plenty of room. */
  get crowding(): Crowding | undefined {
    if (this.bytes <= MEASURED_BYTES || this.document.contentBytes() <= CROWDED_BYTES) return undefined;
    const sizes = [...this.document.sizes()].map(([collection, bytes]) => ({ collection, bytes }));
    const largest = sizes.sort((one, other) => other.bytes - one.bytes).slice(0, 3);
    return { bytes: this.document.contentBytes(), maxBytes: MAX_DOCUMENT_BYTES, largest };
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
    const before = this.bytes > MEASURED_BYTES ? this.document.contentBytes() : undefined;
    for (const update of updates) this.#noteAppend(update.length);
    const touched = this.document.apply(...updates);
    if (before !== undefined) this.#freedBytes += Math.max(0, before - this.document.contentBytes());
    return touched;
  }

  noteSnapshot(bytes: number): void {
    this.#snapshotBytes = bytes;
    this.#appendedBytes = 0;
    this.#appended = 0;
    this.#freedBytes = 0;
  }

  #noteAppend(bytes: number): void {
    this.#appendedBytes += bytes;
    this.#appended++;
  }
}
