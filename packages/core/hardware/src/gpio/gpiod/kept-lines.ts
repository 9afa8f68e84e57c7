import type { LineConfig } from "../gpio-driver.ts";

/** How a line of a request was left: null for one that was given up, and is with the request until all are. */
export type KeptLine = readonly [line: number, output: Output | null];
type Output = LineConfig & { readonly direction: "output" };

const PREFIX = "gpio";
/** Of systemd's names for descriptors: no colon, and not longer. */
const MAX_CHARACTERS = 255;
const drives = { p: "push-pull", d: "open-drain", s: "open-source" } as const;

/**
 * Writes down what a request has, as the kernel tells that nobody: `gpio.17ph.27dln.22x`.
 *
 * @returns undefined when it does not fit into a name
 */
export function nameOfLines(lines: readonly KeptLine[]): string | undefined {
  const texts = lines.map(([line, output]) => {
    if (output === null) return `${line}x`;
    const drive = Object.entries(drives).find(([, known]) => known === output.drive)?.[0] ?? "p";
    return `${line}${drive}${output.level === "high" ? "h" : "l"}${output.activeLow ? "n" : ""}`;
  });
  const name = [PREFIX, ...texts].join(".");
  return name.length > MAX_CHARACTERS ? undefined : name;
}

/** @returns undefined for a name that `nameOfLines` has not made */
export function linesOfName(name: string): readonly KeptLine[] | undefined {
  const [prefix, ...texts] = name.split(".");
  if (prefix !== PREFIX || texts.length === 0) return undefined;
  const lines = texts.map((text): KeptLine | undefined => {
    const [, line, drive, level, negated] = /^(\d{1,3})(?:x|([pds])([hl])(n?))$/.exec(text) ?? [];
    if (line === undefined) return undefined;
    if (drive === undefined) return [Number(line), null];
    const output = {
      direction: "output",
      drive: drives[drive as keyof typeof drives],
      activeLow: negated === "n",
      level: level === "h" ? "high" : "low",
    } as const;
    return [Number(line), output];
  });
  return lines.every((line) => line !== undefined) ? lines : undefined;
}
