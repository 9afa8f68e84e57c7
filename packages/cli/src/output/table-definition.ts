import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type * as z from "zod";
import type { Column } from "./table.ts";

export interface Table {
  readonly rows: (output: unknown) => readonly unknown[] | undefined;
  readonly columns: readonly Column<never>[];
  /** The ids of the nodes whose hardware is shown, so that a simulated board can be pointed out. */
  readonly boards: (output: unknown) => readonly string[];
  /** Notes that are printed with the table. */
  readonly note: (output: unknown) => string | null;
  /** Other things that the output has; each kind follows as a table of its own. */
  readonly more: readonly Pick<Table, "rows" | "columns">[];
}

/** @param rows undefined for an answer that is shown as YAML */
export function table<Output extends z.ZodType, Row>(
  { name }: ProcedureDefinition<z.ZodObject, Output>,
  rows: ((output: z.infer<Output>) => readonly Row[]) | undefined,
  columns: readonly Column<Row>[],
  options: {
    readonly boards?: (output: z.infer<Output>) => readonly string[];
    readonly note?: (output: z.infer<Output>) => string | null;
    readonly more?: readonly (readonly [string, Table])[];
  } = {},
): readonly [string, Table] {
  return [
    name,
    {
      rows: (output) => rows?.(output as z.infer<Output>),
      columns,
      boards: (output) => options.boards?.(output as z.infer<Output>) ?? [],
      note: (output) => options.note?.(output as z.infer<Output>) ?? null,
      more: options.more?.map(([, each]) => each) ?? [],
    },
  ];
}
