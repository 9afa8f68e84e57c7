import type { LineConfig } from "../gpio-driver.ts";

/** Saved state of a line. Null marks a released line, which stays in the request until all its lines are released. */
export type KeptLine = readonly [line: number, output: Output | null];
type Output = LineConfig & { readonly direction: "output" };

const PREFIX = "gpio";
/** systemd's length limit for descriptor names, which also must not contain colons. */
const MAX_CHARACTERS = 255;
const drives = { p: "push-pull", d: "open-drain", s: "open-source" } as const;

/**
 * Encodes a request's lines and settings, which the kernel does not expose, as in `gpio.17ph.27dln.22x`.
 *
 * @returns undefined if the name would be too long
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

/** @returns undefined if the name was not produced by `nameOfLines` */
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
