/** The keys and values of a TXT record (RFC 6763 section 6). */
export type Texts = Readonly<Record<string, string | undefined>>;

/** A TXT string has a one-byte length prefix. */
const MAX_TEXT_BYTES = 255;
/** Leaves room for a one-letter key and the equals sign. */
const MAX_LIST_BYTES = MAX_TEXT_BYTES - 2;

/** Leaves out the values that are undefined, or too long for a TXT string. */
export function sendableTexts(texts: Texts): Texts {
  return Object.fromEntries(
    Object.entries(texts).filter(
      ([key, value]) => value !== undefined && Buffer.byteLength(`${key}=${value}`) <= MAX_TEXT_BYTES,
    ),
  );
}

/** Parses strings `<key>=<value>`. Of a repeated key, the first value counts (RFC 6763 section 6.4). */
export function parseTexts(strings: readonly string[]): Texts {
  const pairs = strings.flatMap((text) => {
    const end = text.indexOf("=");
    return end < 0 ? [] : [[text.slice(0, end), text.slice(end + 1)] as const];
  });
  return Object.fromEntries(pairs.toReversed());
}

/** Joins as many of the first items with spaces as fit into one value. @param items in ASCII */
export function listText(items: readonly string[]): string | undefined {
  const text = items.join(" ");
  if (text.length > MAX_LIST_BYTES) return listText(items.slice(0, -1));
  return text === "" ? undefined : text;
}

/** Parses the output of `listText`. */
export function listOf(text: string | undefined): string[] {
  return text?.split(" ") ?? [];
}
