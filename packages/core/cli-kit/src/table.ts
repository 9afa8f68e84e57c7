import { plainText } from "./plain-text.ts";

export interface Column<Row> {
  readonly title: string;
  /** Shown only with `-o wide`. */
  readonly isWide?: true;
  /** Shown only if a row has a value in it. */
  readonly isOptional?: true;
  /** @param timeZone the mesh's, if it has one and the command's `hasTimes` asks for it */
  of(this: void, row: Row, timeZone?: string): string | number | null | undefined;
}

export interface Table<Output, Row = unknown> {
  rows(output: Output): readonly Row[];
  readonly columns: readonly Column<NoInfer<Row>>[];
}

/** Pairs rows with their columns, so that the type of a row is inferred. */
export function table<Output, Row>(
  rows: (output: Output) => readonly Row[],
  columns: readonly Column<Row>[],
): Table<Output, Row> {
  return { rows, columns };
}

const GAP = "  ";
/** Printable Latin-1 without the soft hyphen: each of these takes one column. */
const NARROW = /^[\x20-\x7e\xa0-\xac\xae-\xff]*$/;

/**
 * The libraries that know the width of every character take a quarter of a command's time to load, so only a table that needs them does.
 *
 * @param width of the terminal; longer lines are truncated
 */
export async function tableText<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  width?: number,
): Promise<string> {
  const cells = [
    columns.map(({ title }) => title.toUpperCase()),
    ...rows.map((row) => columns.map((column) => plainText(String(column.of(row) ?? "")) || "-")),
  ];
  const isNarrow = cells.every((line) => line.every((cell) => NARROW.test(cell)));
  const stringWidth = isNarrow ? (text: string) => text.length : (await import("string-width")).default;
  const widths = columns.map((_column, index) =>
    cells.reduce((most, line) => Math.max(most, stringWidth(line[index] ?? "")), 0),
  );
  const lines = cells.map((line) => {
    const padded = line.map((cell, index) => cell + " ".repeat((widths[index] ?? 0) - stringWidth(cell)));
    return padded.join(GAP).trimEnd();
  });
  if (width === undefined || lines.every((line) => stringWidth(line) <= width))
    return `${lines.join("\n")}\n`;
  const { default: truncate } = await import("cli-truncate");
  return `${lines.map((line) => truncate(line, width)).join("\n")}\n`;
}
