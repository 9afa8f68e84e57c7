import { parseWords } from "../command-line.ts";
import type { ValueSource } from "../completion/values.ts";
import type { Environment } from "../terminal.ts";
import { UsageError } from "../usage-error.ts";

export interface Flag {
  /** Placeholder for the value in the help; left out for a switch. */
  readonly value?: string;
  readonly choices?: readonly string[];
  readonly short?: string;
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
  complete?(values: ValueSource): Promise<readonly string[]>;
  /** @param args the words after the command's name @returns the exit code, unless it is 0 */
  run(args: readonly string[], environment: Environment): Promise<number | void>;
}

export const contextFlag = {
  value: "NAME",
  help: "Use another mesh than the current one",
} as const satisfies Flag;

interface Arguments<Given extends Flags> {
  readonly words: readonly string[];
  readonly values: {
    readonly [Name in keyof Given]?: Given[Name] extends { value: string } ? string : boolean;
  };
}

/** @throws UsageError for an unknown flag, a flag without its value, or more than `maxWords` arguments */
export function readArguments<const Given extends Flags>(
  args: readonly string[],
  flags: Given,
  maxWords = 1,
): Arguments<Given> {
  const options = Object.entries(flags).map(([name, { short, value }]) => {
    const type = value === undefined ? "boolean" : "string";
    return [name, { type, ...(short === undefined ? {} : { short }) }] as const;
  });
  const { positionals, values } = parseWords(args, Object.fromEntries(options));
  const extra = positionals[maxWords];
  if (extra !== undefined) throw new UsageError(`“${extra}” is one argument too many`);
  return { words: positionals, values: values as Arguments<Given>["values"] };
}
