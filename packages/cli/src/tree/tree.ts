// All commands by their names.
import { builtInCommands, type NamedCommand } from "../built-in.ts";
import { type Command, commands, type Place, placeOf } from "../commands.ts";

export interface TreeCommand extends Place {
  /** The name of the procedure that it is generated from. */
  readonly procedure?: string;
  readonly definition: Command | NamedCommand;
}

/** Hand-written commands come first, so that a search finds them and not the generated ones that they replace. */
export const allCommands: readonly TreeCommand[] = [
  ...builtInCommands.map((definition) => ({ ...definition, definition })),
  ...commands.map((definition) => ({ ...placeOf(definition.name), procedure: definition.name, definition })),
];
const commandsByName = Map.groupBy(allCommands, ({ name }) => name);

/** The commands that help and completion list, sorted by name. */
export const shownCommands: readonly TreeCommand[] = allCommands
  .filter((command) => !command.isHidden && commandNamed(command.name) === command)
  .toSorted((one, other) => (one.name < other.name ? -1 : 1));

/** If both kinds of apps have the name, this is the command for Compose apps. */
export function commandNamed(name: string): TreeCommand | undefined {
  const named = commandsByName.get(name) ?? [];
  return named.find(({ isForClusterApps }) => !isForClusterApps) ?? named[0];
}

/** The command of the same name that runs instead if the app is in a cluster. */
export function clusterVariantOf({ isForClusterApps, name }: Place): TreeCommand | undefined {
  return isForClusterApps
    ? undefined
    : allCommands.find((each) => each.name === name && each.isForClusterApps);
}

/** The name without its last word; empty for a top-level word. */
export function parentOf(name: string): string {
  return name.split(" ").slice(0, -1).join(" ");
}

/** The noun and sub-noun that the words begin with, as far as they do. People may type them in the singular. */
export function leadingNouns(words: readonly string[], among = allCommands): readonly string[] {
  const nouns: string[] = [];
  for (const word of words) {
    const noun = [word, `${word}s`].find((each) => commandsBelow([...nouns, each], among).length > 0);
    if (noun === undefined) break;
    nouns.push(noun);
  }
  return nouns;
}

export function commandsBelow(nouns: readonly string[], among = allCommands): readonly TreeCommand[] {
  const prefix = [...nouns, ""].join(" ");
  return among.filter(({ name }) => name.startsWith(prefix));
}

/** The listed verbs and sub-nouns that follow these nouns; without any, the top-level words. */
export function wordsBelow(nouns: readonly string[]): readonly string[] {
  const words = commandsBelow(nouns, shownCommands).map(({ name }) => name.split(" ")[nouns.length] ?? "");
  return [...new Set(words)];
}
