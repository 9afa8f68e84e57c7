import {
  type Column,
  type Entry,
  type Format,
  labelOf,
  plainText,
  type Terminal,
  tableText,
} from "@pi-controller/cli-kit";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { optionsOf } from "../features.ts";
import { type Labels, namer, withNamedFields } from "../names/show-names.ts";
import { asOperation } from "../outcome/as-operation.ts";
import type { CsvOptions } from "./csv.ts";
import { operationPlanText } from "./operation-plan.ts";
import { displayZone, inZone, isUtcTime, meshZone, type TimeZoneSource } from "./zoned-times.ts";

type Fields = Readonly<Record<string, unknown>>;

interface OutputOptions extends Pick<Terminal, "columns"> {
  readonly format: Format | undefined;
  /** Without it, ids are shown as they are. */
  readonly names?: Labels;
  /** Given with `-o csv`. */
  readonly csv?: CsvOptions | undefined;
  /** For the times in tables. Without it, they are in UTC. */
  readonly timeZone?: TimeZoneSource | undefined;
}

const noNames: Labels = { labels: async () => new Map() };

/** The output of a procedure as text: a table if it has rows, text unchanged, and anything else as YAML. */
export async function outputText(
  { name }: Pick<ProcedureDefinition, "name">,
  output: unknown,
  { csv, format, columns: width, names = noNames, timeZone }: OutputOptions,
): Promise<string> {
  if (output === null) return "";
  if (format === "json") return `${JSON.stringify(output, null, 2)}\n`;
  if (typeof output === "string") return output.endsWith("\n") ? output : `${output}\n`;
  const options = optionsOf(name);
  const ownZone = () => meshZone(options.hasTimes?.(output) === true ? timeZone : undefined);
  if (format === undefined && options.text !== undefined) return options.text(output, width, await ownZone());
  const planned = format === undefined ? asOperation(output) : undefined;
  if (planned?.state === "planned") return operationPlanText(planned);
  const rows = options.rows?.(output) ?? itemsOf(output);
  if (csv !== undefined) {
    const { rowsCsv } = await import("./csv.ts");
    return rowsCsv((await withNamedFields(rows ?? [output], names)) as readonly unknown[], csv);
  }
  if (format === "name") return namesText(rows ?? [output]);
  if (format === "yaml" || rows === undefined) {
    const { default: yaml } = await import("yaml");
    return yaml.stringify(format === "yaml" ? output : await withNamedFields(output, names));
  }
  const { columns, moreTables = [] } = options;
  const parts = [
    { rows, columns },
    ...moreTables.map((each) => ({ columns: each.columns, rows: each.rows(output) })),
  ];
  const zone = await ownZone();
  const texts = parts
    .filter((part) => part.rows.length > 0)
    .map(async (part) => {
      const all = part.columns ?? derivedColumns(part.rows);
      const shown = all
        .filter(({ isWide }) => format === "wide" || isWide === undefined)
        .filter(({ isOptional, of }) => isOptional === undefined || part.rows.some((row) => of(row)))
        .map((column) => ({ ...column, of: (row: unknown) => column.of(row, zone) }));
      return tableText(
        part.rows,
        await namedColumns(await zonedColumns(shown, part.rows, timeZone), part.rows, names),
        format === "wide" ? undefined : width,
      );
    });
  return (await Promise.all(texts)).join("\n");
}

/** The same columns with times in the mesh's zone, which is requested only for a table that has times. */
async function zonedColumns<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  source: TimeZoneSource | undefined,
): Promise<readonly Column<Row>[]> {
  if (!rows.some((row) => columns.some(({ of }) => isUtcTime(of(row))))) return columns;
  const timeZone = await displayZone(source);
  return columns.map((column) => ({
    ...column,
    of(row) {
      const value = column.of(row);
      return isUtcTime(value) ? inZone(String(value), timeZone) : value;
    },
  }));
}

/** The same columns with names instead of ids, except in the column that is meant to show the id. */
async function namedColumns<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  names: Labels,
): Promise<readonly Column<Row>[]> {
  const others = columns.filter(({ title }) => title.toLowerCase() !== "id");
  const rename = await namer(rows.flatMap((row) => others.map(({ of }) => of(row))).join(" "), names);
  return columns.map((column) =>
    others.includes(column) ? { ...column, of: (row) => rename(String(column.of(row) ?? "")) } : column,
  );
}

function itemsOf(output: unknown): readonly unknown[] | undefined {
  if (Array.isArray(output)) return output;
  const { items } = output as { readonly items?: unknown };
  return Array.isArray(items) ? items : undefined;
}

/** For a command without declared columns: one column for each scalar field. */
function derivedColumns(rows: readonly unknown[]): readonly Column<unknown>[] {
  const titles = Object.entries(rows[0] as Fields).flatMap(([key, value]) =>
    textOf(value) === null ? [] : [key],
  );
  return titles.map((title) => ({ title, of: (row) => textOf((row as Fields)[title]) }));
}

/** Null for a value that is not a scalar. */
function textOf(value: unknown): string | null {
  return ["string", "number", "boolean"].includes(typeof value) ? String(value) : null;
}

/** One line for each object, which commands accept as an argument. */
function namesText(rows: readonly unknown[]): string {
  const entries = rows.map((row): Entry => {
    if (typeof row === "string") return { id: row };
    const { fingerprint, id = fingerprint, name } = row as Partial<Entry & { fingerprint: string }>;
    return { id: String(id ?? name ?? Object.values(row as Fields)[0]), name };
  });
  const labels = new Set(entries.map((entry) => labelOf(entry, entries)));
  return [...labels].map((label) => `${plainText(label)}\n`).join("");
}
