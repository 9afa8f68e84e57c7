import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import { didYouMean } from "@pi-controller/runtime";
import { plainSwitches } from "./switches.ts";
import { UsageError } from "./usage-error.ts";

/** Parses the arguments of a hand-written command. @throws UsageError for an unknown flag, or one that lacks its value */
export function parseWords<const Options extends ParseArgsOptionsConfig>(
  args: readonly string[],
  options: Options,
) {
  const plain = plainSwitches(args, switchesOf(options));
  try {
    return parseArgs({ args: plain, options, allowPositionals: true, allowNegative: true });
  } catch (error) {
    throw new UsageError(parseErrorText(error as Error, Object.keys(options)), { cause: error });
  }
}

export function switchesOf(options: ParseArgsOptionsConfig): string[] {
  return Object.keys(options).filter((name) => options[name]?.type === "boolean");
}

/** The first sentence of an error from parseArgs, whose further hints are for programmers, and the closest known flag. */
export function parseErrorText({ message }: Error, flags: readonly string[]): string {
  const sentence = message.split(". ")[0] ?? message;
  const unknown = /^Unknown option '(--[^']+)'/.exec(message)?.[1];
  const hint =
    unknown === undefined
      ? ""
      : didYouMean(
          unknown,
          flags.map((flag) => `--${flag}`),
        );
  return hint === "" ? sentence : `${sentence}.${hint}`;
}
