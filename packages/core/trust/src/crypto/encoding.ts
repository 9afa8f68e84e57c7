/** Bytes as text: base64url without padding (RFC 4648 section 5). */
export function toBase64Url(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("base64url");
}

/**
 * Decodes canonical base64url. Other spellings that Node would accept are rejected.
 *
 * @param length the required number of bytes, if any
 * @returns undefined for invalid input
 */
export function fromBase64Url(text: string, length?: number): Uint8Array | undefined {
  const bytes = Buffer.from(text, "base64url");
  if (length !== undefined && bytes.byteLength !== length) return undefined;
  return bytes.toString("base64url") === text ? new Uint8Array(bytes) : undefined;
}

export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
