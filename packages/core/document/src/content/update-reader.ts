/** Reads the primitives of a Yjs update (format 1) from front to back. */
export class UpdateReader {
  readonly bytes: Buffer;
  #offset = 0;

  constructor(update: Uint8Array) {
    this.bytes = Buffer.from(update.buffer, update.byteOffset, update.byteLength);
  }

  /** The position of the next byte. */
  get offset(): number {
    return this.#offset;
  }

  /** @throws RangeError at the end of the update, as do all other methods */
  byte(): number {
    const byte = this.bytes[this.#offset++];
    if (byte === undefined) throw new RangeError("The update is truncated");
    return byte;
  }

  /** Reads an unsigned LEB128 number. Client ids have 53 bits, which rules out bit shifts. */
  uint(): number {
    let value = 0;
    for (let weight = 1; ; weight *= 0x80) {
      const byte = this.byte();
      value += (byte & 0x7f) * weight;
      if (byte < 0x80) return value;
    }
  }

  string(): string {
    const start = this.skipString();
    return this.bytes.toString("utf8", start, this.#offset);
  }

  /** @returns the position of the string's first byte */
  skipString(): number {
    const length = this.uint();
    const start = this.#offset;
    this.#offset += length;
    if (this.#offset > this.bytes.length) throw new RangeError("The update is truncated");
    return start;
  }
}
