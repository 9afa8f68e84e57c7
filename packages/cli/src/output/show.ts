import { clusterChangeSchema } from "@pi-controller/clusters/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { Terminal } from "../terminal.ts";
import { UsageError } from "../usage-error.ts";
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

/** The output of a procedure as text: a table where there are rows, text as it is, all else as YAML. */
export async function outputText(
  { name }: Pick<ProcedureDefinition, "name">,
  output: unknown,
  { format, columns: width }: { readonly format: Format | undefined } & Pick<Terminal, "columns">,
): Promise<string> {
  if (output === null) return "";
  if (format === "json") return `${JSON.stringify(output, null, 2)}\n`;
  if (typeof output === "string") return output.endsWith("\n") ? output : `${output}\n`;
  const plan = format === undefined ? clusterChangeSchema.safeParse(output).data : undefined;
  if (plan !== undefined) return planText(plan, width);
  const planned = format === undefined ? operationViewSchema.safeParse(output).data : undefined;
  if (planned?.state === "planned") return operationPlanText(planned);
  const rows = rowsOf(name, output);
  if (format === "name") return (rows ?? [output]).map((row) => `${nameOf(row)}\n`).join("");
  if (format === "yaml" || rows === undefined) {
    const { default: yaml } = await import("yaml");
    return yaml.stringify(output);
  }
  const { columns, next } = tables.get(name) ?? {};
  const parts = [
    { rows, columns },
    ...(next === undefined ? [] : [{ rows: next.rows(output), columns: next.columns }]),
  ].filter((part) => part.rows.length > 0);
  const texts = parts.map((part) => {
    const shown = (part.columns ?? ownColumns(part.rows)).filter(
      ({ isWide }) => format === "wide" || isWide === undefined,
    );
    return tableText(part.rows as readonly never[], shown, format === "wide" ? undefined : width);
  });
  return (await Promise.all(texts)).join("\n");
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

function nameOf(row: unknown): string {
  const { name, id } = row as { readonly name?: unknown; readonly id?: unknown };
  return String(name ?? id ?? Object.values(row as Fields)[0]);
}
