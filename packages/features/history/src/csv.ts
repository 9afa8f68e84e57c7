import type { FileToDownload } from "@pi-controller/procedures/download";
import { type ChannelHistory, type History, MAX_POINTS, type Period, timesOf } from "./contract/index.ts";
import { stepMsOf, stepsOf } from "./period.ts";

/** Excel reads a file without this as Windows-1252, which garbles units such as °C. */
const BYTE_ORDER_MARK = "\uFEFF";

/**
 * A cell that spreadsheets show as text. They run a cell that starts like a formula, and turn names such as `1e5` or `mar-1`
 * into numbers and dates. A leading apostrophe prevents both.
 */
export function textCell(text: string): string {
  const isPlain = /^\p{L}/u.test(text) && !LOOKS_TYPED.test(text);
  return `"${isPlain ? "" : "'"}${text.replaceAll('"', '""')}"`;
}

const MONTH =
  "jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|(nov|dec)(ember)?";
const LOOKS_TYPED = new RegExp(`^(true|false|(${MONTH})[-\\s/.]*\\d[-\\d\\s/.,]*)$`, "i");

export interface CsvSubject {
  /** The heading of the column that names it. */
  readonly kind: "device" | "node";
  readonly name: string;
  /** Reads one part of the period, from whichever node has it. */
  read(period: Period): Promise<History>;
}

/** A file with one row for each step in which something was measured. @throws MeshError as `read` */
export async function exportCsv(subject: CsvSubject, period: Period, nowMs: number): Promise<FileToDownload> {
  const { fromMs, toMs, step } = stepsOf(period, nowMs, Number.POSITIVE_INFINITY);
  const partMs = MAX_POINTS * stepMsOf(step);
  const parts: History[] = [];
  // At least one request, so that an empty period still reports an unknown device.
  for (let startMs = fromMs; startMs < toMs || parts.length === 0; startMs += partMs) {
    const endMs = Math.max(Math.min(startMs + partMs, toMs), startMs + 1);
    const [since, until] = [new Date(startMs).toISOString(), new Date(endMs).toISOString()];
    parts.push(await subject.read({ since, until, step, utcOffset: period.utcOffset ?? 0 }));
  }
  const content = Buffer.from(csvOf(subject, parts));
  return {
    fileName: `${subject.name}-history.csv`,
    bytes: content.length,
    content: (async function* () {
      yield content;
    })(),
  };
}

/** RFC 4180. A former channel is only in the parts in which it has values, so cells are matched by their headings. */
export function csvOf({ kind, name }: Pick<CsvSubject, "kind" | "name">, parts: readonly History[]): string {
  const tables = parts.map((part) => ({
    times: timesOf(part),
    columns: new Map(part.channels.flatMap(columnsOf)),
  }));
  const headings = [...new Set(tables.flatMap(({ columns }) => [...columns.keys()]))];
  const lines = [["time", kind, ...headings].map(textCell).join(",")];
  const nameCell = textCell(name);
  for (const { times, columns } of tables) {
    for (const [row, timeMs] of times.entries()) {
      const cells = headings.map((heading) => columns.get(heading)?.[row] ?? "");
      if (cells.every((cell) => cell === "")) continue;
      lines.push([new Date(timeMs).toISOString().replace(".000", ""), nameCell, ...cells].join(","));
    }
  }
  return `${BYTE_ORDER_MARK}${lines.join("\r\n")}\r\n`;
}

function columnsOf(channel: ChannelHistory): [heading: string, values: readonly (number | null)[]][] {
  const unit = channel.unit === "" ? "" : ` (${channel.unit})`;
  if (channel.type === "total") return [[`${channel.name} increase${unit}`, channel.increase]];
  return (["min", "mean", "max"] as const).map((field) => [
    `${channel.name} ${field}${unit}`,
    channel[field],
  ]);
}
