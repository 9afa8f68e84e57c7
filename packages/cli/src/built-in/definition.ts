import { parseWords } from "../command-line.ts";
import type { ValueSource } from "../completion/values.ts";
import { formatOf } from "../output/show.ts";
import type { Environment, Terminal } from "../terminal.ts";
import { UsageError } from "../usage-error.ts";

export interface Flag {
  /** Placeholder for the value in the help; left out for a switch. */
  readonly value?: string;
  readonly choices?: readonly string[];
  readonly short?: string;
  /** It may be given several times. */
  readonly multiple?: true;
  readonly help: string;
}

type Flags = Readonly<Record<string, Flag>>;

/** A command that is not one procedure. Its help, completion and parsing all come from this definition. */
export interface BuiltIn {
  readonly summary: string;
  readonly description?: string;
  /** Its arguments, as in the usage line. */
  readonly usage?: string;
  readonly flags: Flags;
  /** Arguments and flags of a typical call. */
  readonly example: string;
  /** Candidates for its arguments. */
  complete?(values: ValueSource, words: readonly string[]): Promise<readonly string[]>;
  /** @param args the words after the command's name @returns the exit code, unless it is 0 */
  run(args: readonly string[], environment: Environment): Promise<number | void>;
}

export const contextFlag = {
  value: "NAME",
  help: "Use another mesh than the current one",
} as const satisfies Flag;

export const outputFlag = {
  value: "json|yaml",
  short: "o",
  choices: ["json", "yaml"],
  help: "Output format for programs",
} as const satisfies Flag;

export const selectorFlag = {
  value: "KEY=VALUE",
  short: "l",
  multiple: true,
  help: "Only nodes with this label",
} as const satisfies Flag;

/** Prints `data` if `-o` asks for JSON or YAML, and `text` otherwise. @throws UsageError for an unknown format */
export async function printAs(
  output: string | undefined,
  { data, text }: { readonly data: object; readonly text: string },
  terminal: Terminal,
): Promise<void> {
  const format = formatOf(output);
  if (format === "yaml") {
    const { default: yaml } = await import("yaml");
    terminal.print(yaml.stringify(data));
  } else {
    terminal.print(format === "json" ? `${JSON.stringify(data, null, 2)}\n` : text);
  }
}

type ValueOf<Given extends Flag> = Given extends { multiple: true }
  ? readonly string[]
  : Given extends { value: string }
    ? string
    : boolean;

interface Arguments<Given extends Flags> {
  readonly words: readonly string[];
  readonly values: {
    -readonly [Name in keyof Given]?: ValueOf<Given[Name]>;
  };
}

/** @throws UsageError for an unknown flag, a flag without its value, or more than `maxWords` arguments */
export function readArguments<const Given extends Flags>(
  args: readonly string[],
  flags: Given,
  maxWords = 1,
): Arguments<Given> {
  const options = Object.entries(flags).map(([name, { multiple = false, short, value }]) => {
    const type = value === undefined ? "boolean" : "string";
    return [name, { type, multiple, ...(short === undefined ? {} : { short }) }] as const;
  });
  const { positionals, values } = parseWords(args, Object.fromEntries(options));
  const extra = positionals[maxWords];
  if (extra !== undefined) throw new UsageError(`“${extra}” is one argument too many`);
  return { words: positionals, values: values as Arguments<Given>["values"] };
}
