import { yesOrNo } from "@pi-controller/schema";
import { ArgumentsError } from "./usage-error.ts";

/** Without `on` and `off`, which are values of pins. */
const VALUE = /^(?:yes|no|true|false)$/i;
const NEGATIVE = /^-[.,]?\d/;

/**
 * Rewrites `--force=no` and `--force no` to `--no-force`, and `--target -18` to `--target=-18`, which `parseArgs` understands.
 *
 * @throws ArgumentsError for any other value after `=`
 */
export function plainSwitches(argv: readonly string[], switches: readonly string[]): string[] {
  const plain: string[] = [];
  for (let index = 0; index < argv.length; index++) {
    const word = argv[index] ?? "";
    if (word === "--") return [...plain, ...argv.slice(index)];
    const [, name = "", given] = /^--([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const next = argv[index + 1] ?? "";
    if (
      name !== "" &&
      given === undefined &&
      NEGATIVE.test(next) &&
      !switches.includes(name.replace(/^no-/, ""))
    ) {
      plain.push(`${word}=${next}`);
      index++;
      continue;
    }
    if (!switches.includes(name) || (given === undefined && !VALUE.test(next))) {
      plain.push(word);
      continue;
    }
    const value = yesOrNo(given ?? next);
    if (value === undefined) throw new ArgumentsError(`--${name} takes yes or no, not “${given}”`);
    plain.push(value ? `--${name}` : `--no-${name}`);
    if (given === undefined) index++;
  }
  return plain;
}
