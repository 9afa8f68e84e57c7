// SSH carries a command as one string, which the account's login shell runs. That shell may be of any family, and its
// start-up files may print anything.
import { randomBytes } from "node:crypto";
import type { ProgramResult } from "../root-access.ts";

/** csh cannot quote a line break the way other shells do, so `sh` gets it from a variable. */
const DEFINE_NEWLINE = String.raw`n=$(printf '\n.'); n=${"${n%.}"}`;

/** The marker arrives in two halves, so that a shell that echoes its commands does not print it. */
const FRAME =
  'm=$1$2; shift 2; mark() { printf %s "$m"; printf %s "$m" >&2; }; mark; "$@"; s=$?; mark; exit $s';

/** A command line that delivers each word unchanged through sh, bash, zsh, fish, csh and tcsh. */
export function commandLine(words: readonly string[]): string {
  const command = posixCommandLine(words).replaceAll("\n", `'"$n"'`);
  // fish reads backslashes inside single quotes, and csh exclamation marks. Outside, all shells agree.
  const quoted = `${DEFINE_NEWLINE}; exec ${command}`.replaceAll(/['\\!]/g, String.raw`'\$&'`);
  return `sh -c '${quoted}'`;
}

export function posixCommandLine(words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", String.raw`'\''`)}'`).join(" ");
}

export interface FramedCommand {
  readonly words: readonly string[];
  /** @returns the program's own output; undefined if it was never started */
  unframe(result: ProgramResult): ProgramResult | undefined;
}

/** Puts markers around a program's output, to separate it from whatever a login shell or sudo prints before and after. */
export function frame(words: readonly string[]): FramedCommand {
  const halves = [randomBytes(8).toString("hex"), randomBytes(8).toString("hex")];
  const inside = (output: string): string | undefined => output.split(halves.join(""))[1];
  return {
    words: ["sh", "-c", FRAME, "sh", ...halves, ...words],
    unframe({ exitCode, stdout, stderr }) {
      const output = inside(stdout);
      return output === undefined
        ? undefined
        : { exitCode, stdout: output, stderr: inside(stderr) ?? stderr };
    },
  };
}
