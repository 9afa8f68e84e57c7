export type ExportedFields = ReadonlyMap<string, string>;

/** Longer values are cut, and end with an ellipsis. */
export const MAX_VALUE_BYTES = 8_192;

const NEWLINE = 0x0a;
const EQUALS = 0x3d;
const LENGTH_BYTES = 8;

/**
 * Parses the Journal Export Format as it arrives. A field is `NAME=text\n`, or `NAME\n`, a 64-bit length, any bytes and
 * `\n`; an empty line ends an entry. Unlike with JSON, a value of any size can be skipped without being held in memory.
 */
export class ExportParser {
  /** The start of a field that is still incomplete. */
  #rest: Buffer = Buffer.alloc(0);
  #fields = new Map<string, string>();
  /** What remains of a value that was cut: a number of bytes, or all up to the next newline. */
  #toSkip: number | "line" = 0;

  /** @returns the entries that this chunk completes */
  push(chunk: Buffer): ExportedFields[] {
    const data = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    const entries: ExportedFields[] = [];
    let offset = 0;
    while (offset < data.length) {
      if (this.#toSkip !== 0) {
        offset = this.#skip(data, offset);
      } else if (data[offset] === NEWLINE) {
        entries.push(this.#fields);
        this.#fields = new Map();
        offset++;
      } else {
        const next = this.#readField(data, offset);
        if (next === undefined) break;
        offset = next;
      }
    }
    this.#rest = data.subarray(offset);
    return entries;
  }

  /** @returns the offset after what was read, or undefined if more data is needed */
  #readField(data: Buffer, start: number): number | undefined {
    let nameEnd = start;
    while (nameEnd < data.length && data[nameEnd] !== EQUALS && data[nameEnd] !== NEWLINE) nameEnd++;
    if (nameEnd === data.length) return undefined;
    const isText = data[nameEnd] === EQUALS;
    const from = nameEnd + 1 + (isText ? 0 : LENGTH_BYTES);
    if (from > data.length) return undefined;
    const end = isText ? data.indexOf(NEWLINE, from) : from + Number(data.readBigUInt64LE(nameEnd + 1));
    const isComplete = end !== -1 && end < data.length;
    const available = (isComplete ? end : data.length) - from;
    if (!isComplete && available <= MAX_VALUE_BYTES) return undefined;

    const value = data.toString("utf8", from, from + Math.min(available, MAX_VALUE_BYTES));
    this.#fields.set(
      data.toString("latin1", start, nameEnd),
      available > MAX_VALUE_BYTES ? `${value}…` : value,
    );
    if (isComplete) return end + 1;
    this.#toSkip = isText ? "line" : end + 1 - data.length;
    return data.length;
  }

  #skip(data: Buffer, offset: number): number {
    if (this.#toSkip === "line") {
      const end = data.indexOf(NEWLINE, offset);
      if (end === -1) return data.length;
      this.#toSkip = 0;
      return end + 1;
    }
    const count = Math.min(this.#toSkip, data.length - offset);
    this.#toSkip -= count;
    return offset + count;
  }
}
