// Between shown and declared names. It knows only the tables, so it evaluates no feature.
import { parseArgs } from "node:util";
import { commonOptions } from "../common-options.ts";
import { clusterVariants, hidden, renamed, subNouns, synonyms } from "./names.ts";

/** The name that help and messages use for a declared command. A hidden command keeps its own. */
export function shownName(declared: string): string {
  if (hidden.includes(declared)) return declared;
  return (
    keyOf(renamed, declared) ??
    keyOf(clusterVariants, declared) ??
    declared.replace(/^\S+/, (noun) => keyOf(subNouns, noun) ?? noun)
  );
}

function keyOf(table: Readonly<Record<string, string>>, value: string): string | undefined {
  return Object.keys(table).find((key) => table[key] === value);
}

/** Replaces the shown name at the start of a command line with the declared one. Other command lines are unchanged. */
export function withDeclaredName(argv: readonly string[]): readonly string[] {
  const positions = namePositions(argv);
  const typed = positions.map((position) => argv[position] ?? "");
  const entry =
    Object.entries(renamed).find(([shown]) => startsWithName(typed, shown)) ??
    Object.entries(subNouns).find(([shown]) => startsWithName(typed, shown));
  if (entry === undefined) return argv;
  const [shown, declared] = entry;
  const replaced = positions.slice(0, shown.split(" ").length);
  return [...declared.split(" "), ...argv.filter((_, position) => !replaced.includes(position))];
}

/** Whether the words begin with a name. Nouns may be singular, and verbs may be synonyms. */
export function startsWithName(words: readonly string[], name: string): boolean {
  return name.split(" ").every((part, index) => {
    const word = words[index] ?? "";
    return word === part || `${word}s` === part || synonyms.get(word) === part;
  });
}

/** The positions of the words that may be part of a name. After a command's own flag, a word may be that flag's value. */
function namePositions(argv: readonly string[]): readonly number[] {
  const { tokens } = parseArgs({ args: [...argv], options: commonOptions, strict: false, tokens: true });
  const positions: number[] = [];
  for (const token of tokens) {
    if (token.kind === "positional") positions.push(token.index);
    else if (token.kind !== "option" || !Object.hasOwn(commonOptions, token.name)) break;
  }
  return positions;
}
