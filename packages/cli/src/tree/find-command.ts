// From a command line to the command that it names.
import { parseArgs } from "node:util";
import { ArgumentsError, splitCommand } from "@pi-controller/cli-kit";
import { parseCommandLine, wordsOf } from "../command-line.ts";
import { commonOptions } from "../common-options.ts";
import { fieldsOf } from "../input/fields.ts";
import { commandNamed, commandsBelow, leadingNouns, type TreeCommand } from "./tree.ts";

/** Verbs that people know from other tools. Each applies where a noun has no verb of that name. */
export const synonyms: ReadonlyMap<string, string> = new Map([
  ["add", "create"],
  ["describe", "get"],
  ["edit", "update"],
  ["get", "list"],
  ["inspect", "get"],
  ["ls", "list"],
  ["reboot", "restart"],
  ["remove", "delete"],
  ["rm", "delete"],
  ["show", "get"],
  ["start", "resume"],
  ["view", "get"],
]);

export interface FoundCommand {
  readonly command: TreeCommand;
  /** The command line without the command's name. */
  readonly args: readonly string[];
}

/** @returns undefined if the command line names no command */
export function findCommand(argv: readonly string[]): FoundCommand | undefined {
  const { positions, nounCount } = namePositions(argv);
  const words = positions.map((position) => argv[position] ?? "");
  const nouns = leadingNouns(words.slice(0, nounCount));
  const argsAfter = (length: number) => argv.filter((_, at) => !positions.slice(0, length).includes(at));
  const named = withArguments(nouns, words[nouns.length], argsAfter(nouns.length + 1));
  if (named !== undefined) return named;

  const args = argsAfter(Math.max(nouns.length, 1));
  const next = argv[(positions[Math.max(nouns.length - 1, 0)] ?? 0) + 1];
  const standsAlone = next === undefined || next.startsWith("-");
  if (nouns.length === 0) {
    // As in kubectl, the verb may come first. `ls` alone lists the nodes.
    const noun = leadingNouns(words.slice(1, 2));
    if (noun.length > 0) return withArguments(noun, words[0], argsAfter(2));
    return words[0] === "ls" && standsAlone ? withArguments(["nodes"], "ls", args) : undefined;
  }
  // `logs` is both a noun and a command.
  const command = commandNamed(nouns.join(" "));
  if (command !== undefined) return { command, args };
  // A noun with flags and no verb means `get`, as in `pictl events --watch`.
  return standsAlone && (args.length > 0 || listsByDefault(nouns))
    ? withArguments(nouns, "get", args)
    : undefined;
}

/** The command of this verb, or else the listed command that the verb stands for. */
export function withVerb(nouns: readonly string[], verb = ""): TreeCommand | undefined {
  const named = (word: string) => commandNamed([...nouns, word].join(" "));
  const meant = named(synonyms.get(verb) ?? verb);
  return named(verb) ?? (meant?.isHidden ? undefined : meant);
}

/** `get` shows one object if a name follows, and lists otherwise. `get --help` explains `get`. */
function withArguments(
  nouns: readonly string[],
  verb: string | undefined,
  args: readonly string[],
): FoundCommand | undefined {
  const list = verb === "get" && !/^(--help|-h)$/.test(args.join(" ")) ? withVerb(nouns, "list") : undefined;
  const command = list !== undefined && namesNoObject(list, args) ? list : withVerb(nouns, verb);
  return command && { command, args };
}

/** Telling a flag's value from a name needs the list's flags. */
function namesNoObject({ definition }: TreeCommand, args: readonly string[]): boolean {
  if ("run" in definition) return false;
  if (wordsOf(args).length === 0) return true;
  const { flags, positional } = fieldsOf(definition);
  try {
    return parseCommandLine(args, [...positional, ...flags]).words.length === 0;
  } catch (error) {
    if (error instanceof ArgumentsError) return false;
    throw error;
  }
}

/** Whether the noun alone prints its list, and not its help. */
function listsByDefault(nouns: readonly string[]): boolean {
  if (["problems", "security audit"].includes(nouns.join(" "))) return true;
  return commandsBelow(nouns).every(({ name }) => name.endsWith(" list"));
}

/**
 * The positions of the words that may be part of a name, and how many of them may be nouns. After a command's own flag, a word may
 * be that flag's value, as in `pictl nodes --search pending`, so it is not taken for a sub-noun.
 */
function namePositions(argv: readonly string[]): { positions: readonly number[]; nounCount: number } {
  const args = [...splitCommand(argv).own];
  const { tokens } = parseArgs({ args, options: commonOptions, strict: false, tokens: true });
  const positions = tokens.filter(({ kind }) => kind === "positional").map(({ index }) => index);
  const ownFlag = tokens.find(
    (token) => token.kind === "option" && !Object.hasOwn(commonOptions, token.name),
  );
  const before = positions.filter((position) => position < (ownFlag?.index ?? args.length));
  return { positions, nounCount: Math.max(before.length, 1) };
}
