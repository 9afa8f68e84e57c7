import { plainText } from "@pi-controller/cli-kit";
import { localTimeZone, zonedTimeText } from "@pi-controller/runtime";
import type { ExplainedPart, Explanation } from "../contract/index.ts";

/** The output of `pictl rules explain` and `pictl rules preview`. */
export function explanationText(
  { condition, nextFiringAt, nextWindowChangeAt, outcomes, text, warnings = [] }: Explanation,
  timeZone = localTimeZone(),
): string {
  const time = (at: string): string => zonedTimeText(at, timeZone);
  const section = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : ["", title, ...lines.map((line) => `  ${line}`)];
  const lines = [
    text,
    ...section(
      "Warnings:",
      warnings.map((warning) => warning.text),
    ),
    ...section("Condition:", condition.map(partLine)),
    ...section("Next:", [
      ...(nextFiringAt === null ? [] : [`${time(nextFiringAt)}  the trigger is due`]),
      ...(nextWindowChangeAt === null ? [] : [`${time(nextWindowChangeAt)}  a time window opens or closes`]),
    ]),
    ...section(
      "Latest outcomes:",
      outcomes.map(
        ({ at, count, reason, type }) =>
          `${time(at)}  ${type}${count > 1 ? ` ${count} times` : ""}${reason === null ? "" : `: ${reason}`}`,
      ),
    ),
  ];
  return lines.map((line) => `${plainText(line)}\n`).join("");
}

function partLine({ depth, detail, holds, text }: ExplainedPart): string {
  const truth = holds === null ? "unknown" : holds ? "yes" : "no";
  return `${truth.padEnd(9)}${"  ".repeat(depth)}${text}${detail === null ? "" : ` (${detail})`}`;
}
