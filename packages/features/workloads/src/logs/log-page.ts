import { cleanText } from "@pi-controller/hosts";
import type { PodLog, PodLogLine } from "../contract/index.ts";

/** The kubelet writes the time in the node's own zone. */
const TIMESTAMP = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) /;

/** Parses a log that was read with `timestamps=true`. Times become UTC with nine decimals, so that they compare as text. */
export function parseLog(text: string): PodLogLine[] {
  if (text === "") return [];
  return text
    .replace(/\n$/, "")
    .split("\n")
    .map((line) => {
      const [prefix = "", seconds = "", fraction = "", zone = ""] = TIMESTAMP.exec(line) ?? [];
      const ms = Date.parse(seconds + zone);
      if (Number.isNaN(ms)) return { time: null, text: cleanText(line) };
      const time = `${new Date(ms).toISOString().slice(0, 19)}.${fraction.padEnd(9, "0")}Z`;
      return { time, text: cleanText(line.slice(prefix.length)) };
    });
}

/**
 * Selects the lines that a reader has not seen yet.
 *
 * @param lines the end of the log
 * @param after the time of the last line that the reader has
 * @param hasOlder whether the log may have lines before these
 */
export function pageOf(
  lines: readonly PodLogLine[],
  after: string | undefined,
  hasOlder: boolean,
): Pick<PodLog, "cursor" | "items" | "missed"> {
  const cursorOf = (items: readonly PodLogLine[]) =>
    items.findLast(({ time }) => time !== null)?.time ?? after ?? null;
  if (after === undefined) return { items: [...lines], cursor: cursorOf(lines), missed: false };
  // Go by position rather than time, because stdout and stderr lines are not always in timestamp order.
  const seen = lines.findLastIndex(({ time }) => time === after);
  const items = lines.filter(({ time }, index) => time !== null && (seen < 0 ? time > after : index > seen));
  return { items, cursor: cursorOf(items), missed: hasOlder && items.length === lines.length };
}
