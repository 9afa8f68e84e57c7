import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import type { Field } from "./input/fields.ts";
import { plainSwitches } from "./switches.ts";
import { ArgumentsError, UsageError } from "./usage-error.ts";

/** What every command takes. */
export const commonOptions = {
  help: { type: "boolean", short: "h" },
  context: { type: "string" },
  output: { type: "string", short: "o" },
  file: { type: "string", short: "f" },
  watch: { type: "boolean", short: "w" },
  yes: { type: "boolean", short: "y" },
  "no-wait": { type: "boolean" },
} as const satisfies ParseArgsOptionsConfig;

type CommonFlags = ReturnType<typeof parseWords<typeof commonOptions>>["values"];

export interface CommandLine {
  readonly words: readonly string[];
  readonly common: CommonFlags;
  readonly flags: Readonly<Record<string, readonly (string | boolean)[] | undefined>>;
}

/** The words of a command line, whatever flags it has: what they mean depends on the command, which the first words name. */
export function wordsOf(argv: readonly string[]): readonly string[] {
  return parseArgs({ args: [...argv], options: commonOptions, strict: false, allowPositionals: true })
    .positionals;
}

/** For the few commands that are the program's own. @throws UsageError for a flag that is not of these options, or lacks its value */
export function parseWords<const Options extends ParseArgsOptionsConfig>(
  args: readonly string[],
  options: Options,
) {
  const plain = plainSwitches(args, switchesOf(options));
  try {
    return parseArgs({ args: plain, options, allowPositionals: true, allowNegative: true });
  } catch (error) {
    throw new UsageError(firstSentence(error as Error), { cause: error });
  }
}

/** @throws ArgumentsError for a flag that the command does not take, or that lacks its value */
export function parseCommandLine(argv: readonly string[], fields: readonly Field[]): CommandLine {
  const own = fields.map(({ flag, type, secret }) => {
    const isSwitch = type.kind === "switch" || secret === "asked";
    return [flag, { type: isSwitch ? "boolean" : "string", multiple: true }] as const;
  });
  const options: ParseArgsOptionsConfig = { ...Object.fromEntries(own), ...commonOptions };
  // What is secret is never typed behind its flag.
  const switches = fields.filter(({ type, secret }) => type.kind === "switch" && secret === null);
  const args = plainSwitches(argv, [...switches.map(({ flag }) => flag), ...switchesOf(commonOptions)]);
  try {
    const { positionals, values } = parseArgs({
      args,
      options,
      allowPositionals: true,
      allowNegative: true,
    });
    const given = values as Readonly<Record<string, unknown>>;
    // With `allowNegative`, parseArgs stores `--no-wait` as `wait: false`, even though the option has that name.
    const common = Object.keys(commonOptions).map((name) => [
      name,
      name === "no-wait" ? given["wait"] === false : given[name],
    ]);
    return {
      words: positionals,
      common: Object.fromEntries(common) as CommonFlags,
      flags: Object.fromEntries(own.map(([flag]) => [flag, given[flag] as (string | boolean)[] | undefined])),
    };
  } catch (error) {
    if (error instanceof TypeError && "code" in error && String(error.code).startsWith("ERR_PARSE_ARGS")) {
      throw new ArgumentsError(firstSentence(error), { cause: error });
    }
    throw error;
  }
}

function switchesOf(options: ParseArgsOptionsConfig): string[] {
  return Object.keys(options).filter((name) => options[name]?.type === "boolean");
}

/** Node adds a hint for programs after it. */
function firstSentence({ message }: Error): string {
  return message.split(". ")[0] ?? message;
}
