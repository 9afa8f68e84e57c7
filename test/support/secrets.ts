/**
 * All encodings in which a secret could appear: verbatim, hex, and both kinds of base64. If it is base64url itself, also
 * the decoded bytes in each encoding. For base64, only the part that is independent of adjacent data.
 */
export function encodingsOf(secret: string): Buffer[] {
  const plain = Buffer.from(secret);
  const forms = [plain, ...formsOf(plain)];
  const raw = /^[\w-]{22,}$/.test(secret) ? Buffer.from(secret, "base64url") : undefined;
  if (raw !== undefined && raw.toString("base64url") === secret) forms.push(raw, ...formsOf(raw));
  return forms;
}

function formsOf(bytes: Buffer): Buffer[] {
  const texts = [bytes.toString("hex"), bytes.toString("hex").toUpperCase()];
  for (let shift = 0; shift < 3; shift++) {
    // A secret can start at any of the three offsets in a base64 group, and its edges then include neighbouring bits.
    const padded = Buffer.concat([Buffer.alloc(shift), bytes]).toString("base64url");
    const inner = padded.slice(shift === 0 ? 0 : shift + 1, -2);
    texts.push(inner, inner.replaceAll("-", "+").replaceAll("_", "/"));
  }
  return [...new Set(texts)].map((text) => Buffer.from(text));
}
