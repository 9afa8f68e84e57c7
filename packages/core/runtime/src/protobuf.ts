// Encodes and decodes protobuf messages by field number, for the few messages that we exchange in other projects' protocols.
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

/** A number is a varint; text, bytes and nested messages are length-delimited. Undefined is left out. */
export type Field = readonly [number: number, value: number | string | Uint8Array | undefined];

/** Encodes one message. A repeated field is listed once for each value. Numbers must be unsigned 32-bit integers. */
export function encodeFields(fields: readonly Field[]): Uint8Array {
  const writer = new BinaryWriter();
  for (const [number, value] of fields) {
    if (typeof value === "number") writer.tag(number, WireType.Varint).uint32(value);
    else if (typeof value === "string") writer.tag(number, WireType.LengthDelimited).string(value);
    else if (value !== undefined) writer.tag(number, WireType.LengthDelimited).bytes(value);
  }
  return writer.finish();
}

/** The fields of a repeated string, bytes or nested message. */
export function repeatedFields(number: number, values: readonly (string | Uint8Array)[]): Field[] {
  return values.map((value) => [number, value]);
}

/** A map is a repeated message of key and value. */
export function mapFields(number: number, entries: Iterable<readonly [string, Field[1]]>): Field[] {
  return Array.from(entries, ([key, value]) => [
    number,
    encodeFields([
      [1, key],
      [2, value],
    ]),
  ]);
}

/** Far more than any valid message has; it bounds the memory that decoding takes. */
const MAX_FIELDS = 16_384;
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The fields of one message. Missing ones have the defaults of proto3. Every method throws an Error for invalid data. */
export class DecodedFields {
  readonly #fields: Field[] = [];

  constructor(message: Uint8Array) {
    const reader = new BinaryReader(message);
    while (reader.pos < reader.len) {
      const [number, type] = reader.tag();
      if (type === WireType.Varint) this.#fields.push([number, reader.int32()]);
      else if (type === WireType.LengthDelimited) this.#fields.push([number, reader.bytes()]);
      else if (type === WireType.Bit32 || type === WireType.Bit64) reader.skip(type);
      else throw new Error("Groups are not supported");
      if (this.#fields.length > MAX_FIELDS) throw new Error("Too many fields");
    }
  }

  integer(number: number): number {
    const value = this.#last(number) ?? 0;
    if (typeof value !== "number") throw new Error(`Field ${number} is not an integer`);
    return value;
  }

  bytes(number: number): Uint8Array {
    return bytesOf(this.#last(number) ?? new Uint8Array(), number);
  }

  text(number: number): string {
    return utf8.decode(this.bytes(number));
  }

  /** The values of a repeated message, or the entries of a map, in which field 1 is the key and field 2 the value. */
  messages(number: number): DecodedFields[] {
    return this.#fields.flatMap(([each, value]) =>
      each === number ? new DecodedFields(bytesOf(value, number)) : [],
    );
  }

  #last(number: number): Field[1] {
    return this.#fields.findLast(([each]) => each === number)?.[1];
  }
}

function bytesOf(value: Field[1], number: number): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw new Error(`Field ${number} is not length-delimited`);
}
