/** An operation's remark can have 500 characters, which leaves room for "and 12 more". */
const MAX_REMARK_LENGTH = 480;

/** @returns the sentence with as many of the names as fit; nothing if there are no names */
export function remarkListing(sentence: string, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const textOf = (count: number): string => `${sentence}: ${names.slice(0, count).join(", ")}`;
  let shown = names.length;
  while (textOf(shown).length > MAX_REMARK_LENGTH) shown--;
  return [`${textOf(shown)}${shown < names.length ? ` and ${names.length - shown} more` : ""}.`];
}
