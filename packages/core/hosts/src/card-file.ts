/** Mount points of the card's first partition: while the second system runs, on current systems, and on older ones. */
export const CARD_PLACES = ["/boot/card", "/boot/firmware", "/boot"] as const;
/** Windows hides extensions, so what it shows as setup-code.txt may be called setup-code.txt.txt. */
export const CARD_ENDINGS = ["", ".txt", ".txt.txt"] as const;
/** The accepted names of the settings file. The first one that exists is used. */
export const CARD_SETTINGS_FILES: readonly string[] = ["pi-controller.yaml", "pi-controller.yml"].flatMap(
  (name) => CARD_ENDINGS.map((ending) => name + ending),
);
/** Lists the errors in the settings file. */
export const CARD_PROBLEMS_FILE = "pi-controller-errors.txt";

const BLANKS = "[^\\S\\r\\n]*";

/** A regular expression for a setting's name in every spelling that the card's reader accepts. Match it case-insensitively. */
export function cardKeyPattern(name: string): string {
  const gap = "[-_ \u00A0\u200B\u2010-\u2015]*";
  return `["']?(?:--)?${name.replaceAll("-", "").split("").join(gap)}["']?`;
}

/**
 * Returns the settings file's text with a setting in it. It replaces the line that has the setting or its example, or
 * else is appended.
 *
 * @param name as spelled in the manual; variants with capitals, spaces and quotes match too
 */
export function withCardSetting(text: string, name: string, value: string): string {
  const begin = text.startsWith("\uFEFF") ? 1 : 0;
  const typed = text.slice(begin);
  // Pasted text may be indented as a whole.
  const indentation = /^([^\S\r\n]*)["'\w]/m.exec(typed)?.[1] ?? "";
  const key = `${cardKeyPattern(name)}${BLANKS}:`;
  const lines = new RegExp(`^(?:${indentation}|${BLANKS}#${BLANKS})${key}.*$`, "gim");
  const found = [...typed.matchAll(lines)];
  const old = found.find(([written]) => !written.trimStart().startsWith("#")) ?? found[0];
  const line = `${indentation}${name}: ${value}`;
  if (old !== undefined) {
    const place = begin + old.index;
    return text.slice(0, place) + line + text.slice(place + old[0].length);
  }
  const lineEnd = typed === "" || typed.includes("\r\n") ? "\r\n" : "\n";
  return `${text}${typed === "" || typed.endsWith("\n") ? "" : lineEnd}${line}${lineEnd}`;
}
