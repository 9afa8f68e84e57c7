/** Writes one entry in the Journal Export Format. As in `journalctl`, a value with control characters is binary. */
export function exportedEntry(fields: Readonly<Record<string, string | Buffer>>): Buffer {
  const parts = Object.entries(fields).map(([name, value]) => {
    if (typeof value === "string" && !/\p{Cc}/u.test(value)) return Buffer.from(`${name}=${value}\n`);
    const length = Buffer.alloc(8);
    length.writeBigUInt64LE(BigInt(Buffer.byteLength(value)));
    return Buffer.concat([Buffer.from(`${name}\n`), length, Buffer.from(value), Buffer.from("\n")]);
  });
  return Buffer.concat([...parts, Buffer.from("\n")]);
}
