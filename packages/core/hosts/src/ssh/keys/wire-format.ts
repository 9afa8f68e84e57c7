// The data types of RFC 4251 section 5, which OpenSSH's and PuTTY's key files both use.

export function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Joins fields, each preceded by its length. */
export function joinFields(...fields: readonly (Buffer | string)[]): Buffer {
  return Buffer.concat(fields.flatMap((field) => [uint32(Buffer.byteLength(field)), Buffer.from(field)]));
}

/**
 * Reads the first `count` length-prefixed fields.
 *
 * @throws RangeError when the data ends too early
 */
export function splitFields(data: Buffer, count: number): Buffer[] {
  let offset = 0;
  return Array.from({ length: count }, () => {
    const start = offset + 4;
    offset = start + data.readUInt32BE(offset);
    if (offset > data.length) throw new RangeError("A field is longer than the data");
    return data.subarray(start, offset);
  });
}

/** Encodes an unsigned big-endian number as an mpint, which is signed and has no needless leading zeros. */
export function mpint(unsigned: Buffer): Buffer {
  const digits = unsigned.subarray(unsigned.findIndex((byte) => byte !== 0));
  return (digits[0] ?? 0) < 0x80 ? digits : Buffer.concat([Buffer.of(0), digits]);
}
