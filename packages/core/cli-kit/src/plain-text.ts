/** Control characters and bidirectional overrides (UAX #9), with which a name could manipulate the terminal. */
// oxlint-disable-next-line no-control-regex
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/** Makes untrusted text safe to print, on one line. */
export function plainText(text: string): string {
  return text.replace(UNSAFE, " ");
}

/** Formats untrusted texts as a numbered list. */
export function numberedLines(texts: readonly string[]): string {
  return texts.map((text, index) => `${index + 1}. ${plainText(text)}\n`).join("");
}
