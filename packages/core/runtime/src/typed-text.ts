import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

export const NOT_UTF8 = "is not in UTF-8. Save the file as UTF-8";

/**
 * Decodes UTF-8, or the UTF-16 that PowerShell writes with a byte order mark. Other bytes become U+FFFD, which is harmless in a
 * comment, and makes a code or key invalid.
 */
export function decodeTyped(bytes: Uint8Array, options?: { readonly fatal: boolean }): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", options).decode(bytes);
}

/** Like `decodeTyped`, for text in which every character counts. @throws RangeError for a binary file or another encoding */
export function decodeStrictly(bytes: Uint8Array): string {
  try {
    const text = decodeTyped(bytes, { fatal: true });
    if (!text.includes("\0")) return text;
  } catch {
    // The decoder's own message gives no remedy.
  }
  throw new RangeError(`it is not a text file, or ${NOT_UTF8}`);
}

/**
 * Decodes a file that a user gives to a command or a form, and replaces Windows line ends.
 *
 * @throws RangeError as `decodeStrictly`, and for an empty file, such as a failed download leaves
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const text = decodeStrictly(bytes);
  if (text.trim() === "") throw new RangeError("it is empty");
  return text.replaceAll("\r\n", "\n");
}

/**
 * Straight quotes, and the curly ones of word processors. Escaped, because a bundle with one character beyond Latin-1 takes
 * twice the memory.
 */
const IN_QUOTES =
  /^["'`\u201c\u201d\u201e\u2018\u2019\u201a\xab\xbb](.*)["'`\u201c\u201d\u2018\u2019\xab\xbb]$/s;

/** Strips surrounding white space, zero-width characters and one pair of quotes from a pasted value. */
export function withoutQuotes(text: string): string {
  const bare = text.replaceAll(/^[\s\u200B\u2060]+|[\s\u200B\u2060]+$/g, "");
  return IN_QUOTES.exec(bare)?.[1]?.trim() ?? bare;
}

/** Extracts the single value of a file, such as a code, ignoring blank lines and comments. Empty if there is none. */
export function typedValue(text: string): string {
  return text
    .split(/[\r\n]+/)
    .map((line) => withoutQuotes(line.replace(/(^|\s)(#|;|\/\/).*$/, "")))
    .filter((line) => line !== "")
    .join("\n");
}
