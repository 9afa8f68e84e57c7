import { MAX_TOTAL_NOTE_BYTES } from "../limits.ts";
import type { Note, Snapshot } from "../protocol/messages.ts";
import { isNewerNote } from "../protocol/notes.ts";

export interface KeptNote extends Note {
  /** On the voter's uptime, which continues across restarts and, unlike the wall clock, never jumps. */
  readonly keepUntilMs: number;
}

/** The JSON around the name and text of a note in a snapshot. */
const OVERHEAD_BYTES = 90;

/** The newest note of each lock at one voter. It does no I/O. */
export class NoteTable {
  readonly #notes = new Map<string, KeptNote>();
  #bytes = 0;

  constructor(notes: Iterable<readonly [string, KeptNote]>) {
    for (const [name, note] of notes) this.set(name, note);
  }

  /** Includes notes that have expired since the last `sweep`. */
  get all(): ReadonlyMap<string, KeptNote> {
    return this.#notes;
  }

  get(name: string, uptimeMs: number): Note | undefined {
    const note = this.#notes.get(name);
    if (note === undefined || note.keepUntilMs <= uptimeMs) return undefined;
    return { text: note.text, version: note.version };
  }

  hasRoomFor(name: string, note: Note): boolean {
    return this.#bytes - sizeOf(name, this.#notes.get(name)) + sizeOf(name, note) <= MAX_TOTAL_NOTE_BYTES;
  }

  /** Ignores a note that is older than the present one. */
  set(name: string, note: KeptNote): void {
    const present = this.#notes.get(name);
    if (!isNewerNote(note, present)) return;
    this.#bytes += sizeOf(name, note) - sizeOf(name, present);
    this.#notes.set(name, note);
  }

  /** Removes the expired notes. @returns their names */
  sweep(uptimeMs: number): readonly string[] {
    const expired = [...this.#notes].filter(([, { keepUntilMs }]) => keepUntilMs <= uptimeMs);
    for (const [name, note] of expired) {
      this.#bytes -= sizeOf(name, note);
      this.#notes.delete(name);
    }
    return expired.map(([name]) => name);
  }

  report(uptimeMs: number): Snapshot["notes"] {
    return [...this.#notes]
      .map(([name, { keepUntilMs, ...note }]) => ({
        ...note,
        name,
        keepMs: Math.ceil(keepUntilMs - uptimeMs),
      }))
      .filter(({ keepMs }) => keepMs > 0);
  }
}

function sizeOf(name: string, note: Note | undefined): number {
  return note === undefined ? 0 : name.length + Buffer.byteLength(JSON.stringify(note.text)) + OVERHEAD_BYTES;
}
