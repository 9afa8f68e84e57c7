import { type DescMessage, fromBinary, type MessageShape } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";

/** Far more than any valid message has. A few megabytes of tiny map entries would otherwise take all of a Pi's memory. */
const MAX_FIELDS = 16_384;

/** Decodes protobuf from a caller or a function. @throws Error if it is invalid, or has too many fields */
export function decodeMessage<Schema extends DescMessage>(
  schema: Schema,
  bytes: Uint8Array,
): MessageShape<Schema> {
  const reader = new BinaryReader(bytes);
  for (let count = 0; reader.pos < reader.len; count++) {
    if (count === MAX_FIELDS) throw new Error("Too many fields");
    const [number, type] = reader.tag();
    reader.skip(type, number);
  }
  return fromBinary(schema, bytes, { readUnknownFields: false });
}
