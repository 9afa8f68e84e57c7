// Finds the intact members of a damaged JSON array or object. It reads inwards from both ends, and stops at the damage:
// searching beyond that could mistake a part of one member for a member.

/** @returns undefined unless the text is one well-formed member */
type ParseMember<Member> = (text: string) => Member | undefined;

const NESTING: Readonly<Record<string, number>> = { "{": 1, "[": 1, "}": -1, "]": -1 };

/**
 * @param opening what precedes the first member in an intact file, such as `{"rules":[`
 * @param closing what follows the last member
 */
export function salvage<Member>(
  text: string,
  { closing, opening }: { readonly opening: string; readonly closing: string },
  parse: ParseMember<Member>,
): Member[] {
  const members: Member[] = [];
  let rest = text.slice(opening.length);
  for (;;) {
    const end = endOfFirst(rest);
    const member = parse(rest.slice(0, end));
    if (member === undefined) break;
    members.push(member);
    rest = rest.slice(end + 1);
  }
  if (!rest.endsWith(closing)) return members;
  return [...members, ...lastMembers(rest.slice(0, -closing.length), parse)];
}

function lastMembers<Member>(text: string, parse: ParseMember<Member>): Member[] {
  const members: Member[] = [];
  let end = text.length;
  for (const { depth, index } of punctuation(text, -1)) {
    if (depth > 0 || (depth === 0 && text[index] !== ",")) continue;
    const member = parse(text.slice(index + 1, end));
    if (member === undefined) break;
    // The file was cut right after a nested value, and these are the members of that value.
    if (depth < 0) return [];
    members.unshift(member);
    end = index;
  }
  return members;
}

function endOfFirst(text: string): number {
  for (const { depth, index } of punctuation(text, 1)) {
    if (depth > 0) continue;
    return depth < 0 || text[index] === "," ? index : index + 1;
  }
  return text.length;
}

/** Yields the brackets and commas outside strings, each with the nesting depth after it in the direction of reading. */
function* punctuation(text: string, step: 1 | -1): Generator<{ depth: number; index: number }> {
  let depth = 0;
  let isInString = false;
  for (let index = step === 1 ? 0 : text.length - 1; index >= 0 && index < text.length; index += step) {
    const character = text.charAt(index);
    if (character === '"' && !isEscaped(text, index)) isInString = !isInString;
    if (isInString || !"{}[],".includes(character)) continue;
    depth += (NESTING[character] ?? 0) * step;
    yield { depth, index };
  }
}

function isEscaped(text: string, index: number): boolean {
  let backslashes = 0;
  while (text[index - backslashes - 1] === "\\") backslashes++;
  return backslashes % 2 === 1;
}
