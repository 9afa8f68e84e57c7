import { clusterChangeSchema } from "@pi-controller/clusters/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { type Entry, labelOf } from "../names/catalogs.ts";
import { type Labels, namer, withNamedFields } from "../names/show-names.ts";
import type { Terminal } from "../terminal.ts";
import { UsageError } from "../usage-error.ts";
import { plainText } from "./plain-text.ts";
import { operationPlanText, planText } from "./plan-text.ts";
import { type Column, tableText } from "./table.ts";
import { tables } from "./tables.ts";

export const formats = ["table", "wide", "json", "yaml", "name"] as const;
export type Format = (typeof formats)[number];

type Fields = Readonly<Record<string, unknown>>;

/** @throws UsageError */
export function formatOf(text: string | undefined): Format | undefined {
  const format = formats.find((each) => each === text);
  if (text === undefined || format !== undefined) return format;
  throw new UsageError(`-o must be one of ${formats.join(", ")}, not “${text}”`);
}

interface Showing extends Pick<Terminal, "columns"> {
  readonly format: Format | undefined;
  /** Without it, ids are shown as they are. */
  readonly names?: Labels;
}

const noNames: Labels = { labels: async () => new Map() };

/** The output of a procedure as text: a table where there are rows, text as it is, all else as YAML. */
export async function outputText(
  { name }: Pick<ProcedureDefinition, "name">,
  output: unknown,
  { format, columns: width, names = noNames }: Showing,
): Promise<string> {
  if (output === null) return "";
  if (format === "json") return `${JSON.stringify(output, null, 2)}\n`;
  if (typeof output === "string") return output.endsWith("\n") ? output : `${output}\n`;
  const plan = format === undefined ? clusterChangeSchema.safeParse(output).data : undefined;
  if (plan !== undefined) return planText(plan, width);
  const planned = format === undefined ? operationViewSchema.safeParse(output).data : undefined;
  if (planned?.state === "planned") return operationPlanText(planned);
  const rows = rowsOf(name, output);
  if (format === "name") return namesText(rows ?? [output]);
  if (format === "yaml" || rows === undefined) {
    const { default: yaml } = await import("yaml");
    return yaml.stringify(format === "yaml" ? output : await withNamedFields(output, names));
  }
  const { columns, more = [] } = tables.get(name) ?? {};
  const parts = [{ rows, columns }, ...more.map((table) => ({ ...table, rows: table.rows(output) ?? [] }))];
  const texts = parts
    .filter((part) => part.rows.length > 0)
    .map(async (part) => {
      const all = (part.columns ?? ownColumns(part.rows)) as readonly Column<unknown>[];
      const shown = all
        .filter(({ isWide }) => format === "wide" || isWide === undefined)
        .filter(({ isOptional, of }) => isOptional === undefined || part.rows.some((row) => of(row)));
      return tableText(
        part.rows,
        await namedColumns(shown, part.rows, names),
        format === "wide" ? undefined : width,
      );
    });
  return (await Promise.all(texts)).join("\n");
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

function rowsOf(name: string, output: unknown): readonly unknown[] | undefined {
  const table = tables.get(name);
  if (table !== undefined) return table.rows(output);
  if (Array.isArray(output)) return output;
  const { items } = output as { readonly items?: unknown };
  return Array.isArray(items) ? items : undefined;
}

/** Where no table was made by hand: what each row says in one word. */
function ownColumns(rows: readonly unknown[]): readonly Column<never>[] {
  const titles = Object.entries(rows[0] as Fields).flatMap(([key, value]) =>
    textOf(value) === null ? [] : [key],
  );
  return titles.map((title) => ({ title, of: (row: Fields) => textOf(row[title]) }));
}

/** Null for what does not fit into a cell. */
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
