import { MeshError } from "@pi-controller/schema";

const FIRST_CAPACITY = 1_024;

/** Appends to a growing buffer. Integers are encoded as LEB128 varints: 7 bits per byte, lowest first. */
export class ByteWriter {
  #buffer = new Uint8Array(FIRST_CAPACITY);
  #view = new DataView(this.#buffer.buffer);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** @param value an integer from 0 to 2^53 - 1 */
  number(value: number): void {
    let rest = value;
    // Divides, because bit shifts are limited to 32 bits.
    while (rest >= 0x80) {
      this.#byte((rest % 0x80) | 0x80);
      rest = Math.floor(rest / 0x80);
    }
    this.#byte(rest);
  }

  /** @param value an integer below 2^48, written as 6 bytes, big-endian */
  number48(value: number): void {
    this.#reserve(6);
    this.#view.setUint16(this.#length, Math.floor(value / 2 ** 32));
    this.#view.setUint32(this.#length + 2, value % 2 ** 32);
    this.#length += 6;
  }

  bytes(bytes: Uint8Array): void {
    this.#reserve(bytes.byteLength);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.byteLength;
  }

  /** Returns a copy of the written bytes. */
  finish(): Uint8Array {
    return this.#buffer.slice(0, this.#length);
  }

  #byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#buffer.byteLength) return;
    const larger = new Uint8Array(Math.max(needed, 2 * this.#buffer.byteLength));
    larger.set(this.#buffer);
    this.#buffer = larger;
    this.#view = new DataView(larger.buffer);
  }
}

/** Reads the format of `ByteWriter` from untrusted input. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #what: string;
  #position = 0;

  /** @param what names the input in errors, such as "metrics sample" */
  constructor(bytes: Uint8Array, what: string) {
    this.#bytes = bytes;
    this.#what = what;
  }

  /** @throws MeshError INVALID_ARGUMENT if it exceeds `maximum` or is truncated */
  number(field: string, maximum: number): number {
    let value = 0;
    for (let scale = 1; value <= maximum && scale <= maximum; scale *= 0x80) {
      const byte = this.#byte(field);
      value += (byte & 0x7f) * scale;
      if (byte < 0x80 && value <= maximum) return value;
    }
    throw this.#error(field, `it is larger than ${maximum}`);
  }

  /** @throws MeshError INVALID_ARGUMENT if it is truncated */
  number48(field: string): number {
    let value = 0;
    for (let index = 0; index < 6; index++) value = value * 0x100 + this.#byte(field);
    return value;
  }

  /** @returns a copy, which does not keep the whole message in memory. @throws MeshError INVALID_ARGUMENT */
  bytes(field: string, count: number): Uint8Array {
    const end = this.#position + count;
    if (end > this.#bytes.byteLength) throw this.#error(field, "it is truncated");
    const bytes = this.#bytes.slice(this.#position, end);
    this.#position = end;
    return bytes;
  }

  /** @throws MeshError INVALID_ARGUMENT if unread bytes remain */
  end(): void {
    if (this.#position !== this.#bytes.byteLength) throw this.#error("end", "unexpected trailing bytes");
  }

  #byte(field: string): number {
    const byte = this.#bytes[this.#position++];
    if (byte === undefined) throw this.#error(field, "it is truncated");
    return byte;
  }

  #error(field: string, problem: string): MeshError {
    return new MeshError("INVALID_ARGUMENT", `Invalid ${this.#what}: ${field}: ${problem}`);
  }
}
