// The commands that people see. Listing them evaluates all features, which only help, completion and suggestions need.
import { builtIn, builtInNames, type NamedCommand } from "../built-in.ts";
import { type Command, commands, declaredName, findNoun } from "../commands.ts";
import { clusterVariants, hidden } from "./names.ts";
import { shownName, startsWithName } from "./translate.ts";

export interface ShownCommand {
  /** Such as `users roles list`. */
  readonly name: string;
  /** Such as `roles list`. */
  readonly declared: string;
  readonly summary: string;
}

/** All commands by their declared names. A hand-written one replaces the generated one of the same name. */
export function declaredCommands(): ReadonlyMap<string, Command | NamedCommand> {
  const all = new Map<string, Command | NamedCommand>(
    commands.map((each) => [declaredName(each.name), each]),
  );
  for (const own of builtInNames().flatMap((name) => builtIn(name) ?? [])) all.set(own.name, own);
  return all;
}

export function shownCommands(): readonly ShownCommand[] {
  const unlisted = [...hidden, ...Object.values(clusterVariants)];
  return allCommands().filter(({ declared }) => !unlisted.includes(declared));
}

/** Sorted by name, and with the hidden ones. */
export function allCommands(): readonly ShownCommand[] {
  return [...declaredCommands()]
    .map(([declared, { summary }]) => ({ name: shownName(declared), declared, summary }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1));
}

/** The name without its last word; empty for a top-level word. */
export function parentOf(name: string): string {
  return name.split(" ").slice(0, -1).join(" ");
}

/** The shown noun or sub-noun that these words name, also by its declared name. */
export function findGroup(words: readonly string[], all: readonly ShownCommand[]): string | undefined {
  const groups = all
    .flatMap(({ name }) => [parentOf(name), parentOf(parentOf(name))])
    .filter((group) => group !== "");
  const shown = groups.find(
    (group) => group.split(" ").length === words.length && startsWithName(words, group),
  );
  if (shown !== undefined || words.length !== 1 || builtIn(words[0]) !== undefined) return shown;
  const noun = findNoun(words[0]);
  const moved = all.filter(({ declared }) => parentOf(declared) === noun);
  const [parent, another] = new Set(moved.map(({ name }) => parentOf(name)));
  // The verbs of `upgrades`, for example, are spread over several sub-nouns.
  return another === undefined ? parent : parent?.split(" ")[0];
}

/** The verbs and sub-nouns of a group, or the top-level words if it is empty. */
export function wordsBelow(group: string, all: readonly ShownCommand[]): readonly string[] {
  const prefix = group === "" ? "" : `${group} `;
  const below = all.filter(({ name }) => name.startsWith(prefix));
  return [...new Set(below.map(({ name }) => name.slice(prefix.length).replace(/ .*/, "")))];
}
