import { type Environment, procedureFormats } from "@pi-controller/cli-kit";
import { isPinOfNode, reservedPins } from "@pi-controller/pins/cli";
import { parseCommandLine, wordsOf } from "../command-line.ts";
import type { Command } from "../commands.ts";
import { optionsOf } from "../features.ts";
import { commonFlagsOf } from "../help/help.ts";
import { fieldsOf, shownFlag, type ValueType } from "../input/fields.ts";
import { appKinds } from "../tree/dispatch.ts";
import { findCommand, withVerb } from "../tree/find-command.ts";
import { clusterVariantOf, commandNamed, leadingNouns, wordsBelow } from "../tree/tree.ts";
import { ValueSource } from "./values.ts";

/**
 * The words that may come next. Names of nodes and other objects are fetched from the mesh.
 *
 * @param words typed so far; the last one may be incomplete
 */
export async function complete(
  words: readonly string[],
  { env }: Pick<Environment, "env">,
): Promise<readonly string[]> {
  const typed = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const isFlag = typed.startsWith("-");
  const contextAt = before.indexOf("--context");
  const values = new ValueSource(env, contextAt < 0 ? undefined : before[contextAt + 1]);
  // A shell has no place to show an error, such as a mistyped command or an unreachable mesh.
  const candidates = await candidatesAfter(before, isFlag, values).catch(() => []);
  const names = isFlag || before.at(-1)?.startsWith("-") ? [] : namesAfter(wordsOf(before));
  return [...new Set([...names, ...candidates])].filter((candidate) => candidate.startsWith(typed));
}

/** The words that continue the name of a visible command. */
function namesAfter(words: readonly string[]): readonly string[] {
  const nouns = leadingNouns(words);
  if (nouns.length === words.length) return wordsBelow(nouns);
  const [verb = "", another] = words;
  if (another !== undefined || commandNamed(verb) !== undefined) return [];
  return wordsBelow([]).filter((noun) => withVerb([noun], verb) !== undefined);
}

async function candidatesAfter(
  before: readonly string[],
  isFlag: boolean,
  values: ValueSource,
): Promise<readonly string[]> {
  const last = before.at(-1);
  if (before.includes("--")) return [];
  if (last === "--context") return values.contexts();
  if (last === "--output" || last === "-o") return procedureFormats;
  // With a word in the cursor's place, `get` is not taken for `list`.
  const found = findCommand([...before, "…"]);
  if (found === undefined) return [];
  if (last === "--kind" && clusterVariantOf(found.command) !== undefined) return appKinds;
  const [command, args] = [found.command.definition, found.args.slice(0, -1)];
  if (!("run" in command)) return argumentsOf(command, args, isFlag, values);
  if (isFlag) return [...Object.keys(command.flags), "help"].map((flag) => `--${flag}`);
  const flag = command.flags[last?.replace(/^--/, "") ?? ""];
  if (flag?.value !== undefined) return flag.choices ?? [];
  return command.complete?.(values, args) ?? [];
}

async function argumentsOf(
  command: Command,
  before: readonly string[],
  isFlag: boolean,
  values: ValueSource,
): Promise<readonly string[]> {
  const { flags, positional } = fieldsOf(command);
  const all = [...positional, ...flags];
  if (isFlag) return [...all.map(shownFlag), ...commonFlagsOf(command), "help"].map((flag) => `--${flag}`);
  const pending = all.find((field) =>
    [`--${field.flag}`, `--${shownFlag(field)}`].includes(before.at(-1) ?? ""),
  );
  if (pending !== undefined && pending.type.kind !== "switch" && pending.secret !== "asked") {
    return values.of(pending.type);
  }
  const line = parseCommandLine(before, all);
  const words = [...line.words];
  const own = optionsOf(command.name).complete?.(values, words);
  if (own !== undefined) return own;
  for (const { type } of positional.filter(({ flag }) => line.flags[flag] === undefined)) {
    const candidates = await consume(type, words, values);
    if (candidates !== undefined) return candidates;
  }
  return [];
}

/** Removes one argument from `words`. @returns its candidates instead, if the cursor is in that argument */
async function consume(
  type: ValueType,
  words: string[],
  values: ValueSource,
): Promise<readonly string[] | undefined> {
  const [first] = words;
  if (first === undefined || type.kind === "list") return values.of(type);
  if (type.kind === "reservation" && words.length === 1) {
    const pins = await reservedPins(values.mesh, first);
    if (pins !== undefined) return pins;
  }
  words.splice(0, type.kind === "reservation" && isPinOfNode(words) ? 2 : 1);
  return undefined;
}
