// The tables and sentences that follow from the declarations of resources. What a feature declares in its `cli` replaces them.
import { contracts } from "@pi-controller/catalog/contracts";
import { type Column, type CommandOptions, plainText } from "@pi-controller/cli-kit";
import { definitionsOf } from "@pi-controller/client/definitions";
import { kinds } from "@pi-controller/client/kinds";
import type { ResourceKind, resourceRevisionSchema } from "@pi-controller/procedures/resource";
import * as z from "zod";
import { changesBetween, valueText } from "./output/changes.ts";

type Fields = Readonly<Record<string, unknown>>;
type Revision = z.infer<typeof resourceRevisionSchema>;

/** Fields that say how a resource has changed, and not what it is. */
const BOOKKEEPING = ["changedAt", "changedBy", "revisionId"];

const history: CommandOptions<unknown, { items: readonly Revision[] }, Revision & { change: string }> = {
  rows: ({ items }) =>
    items.map((item, index) => ({ ...item, change: changeOf(item, items.slice(index + 1)) })),
  columns: [
    { title: "Revision", of: ({ revision }) => revision },
    { title: "Id", of: ({ revisionId }) => revisionId, isWide: true },
    { title: "State", of: ({ state }) => state },
    { title: "Changed", of: ({ changedAt }) => changedAt },
    { title: "By", of: ({ changedBy }) => changedBy },
    { title: "Change", of: ({ change }) => change },
  ],
};

/** @param procedure its name, such as `views.history` */
export function derivedOptions(procedure: string): CommandOptions {
  const kind = kinds.find(({ procedures }) =>
    Object.values(procedures).some(({ name }) => name === procedure),
  );
  if (kind !== undefined && procedure === kind.procedures.list?.name) return listOptions(kind);
  if (!/history|undo/.test(procedure)) return {};
  // By their output, since a kind may have procedures of its own for these, and users and roles are no declared kinds.
  const definition = definitionsOf(contracts).find(({ name }) => name === procedure);
  const output = definition !== undefined && "output" in definition ? definition.output : undefined;
  if (isRevision(output)) return { text: async (revision) => undoText(revision as Revision, kind) };
  const items: unknown = output instanceof z.ZodObject ? output.shape["items"] : undefined;
  return items instanceof z.ZodArray && isRevision(items.element) ? history : {};
}

function isRevision(schema: unknown): boolean {
  return schema instanceof z.ZodObject && "revisionId" in schema.shape && "spec" in schema.shape;
}

/** @param earlier newest first */
function changeOf({ revision, spec }: Revision, earlier: readonly Revision[]): string {
  if (spec === null) return "deleted";
  const before = earlier.find((each) => each.state !== "overruled" && each.revision < revision)?.spec;
  if (before) return changesBetween(before, spec).join("; ") || "saved again";
  const { name: _name, ...settings } = spec;
  // What came before the oldest revision that is kept is unknown.
  const start = before === null || revision === 1 ? "created" : "was";
  return `${start} ${valueText(settings)}`;
}

function undoText({ revision, spec }: Revision, kind: ResourceKind | undefined): string {
  const name = typeof spec?.["name"] === "string" ? ` ${plainText(spec["name"])}` : "";
  const subject = kind === undefined ? name.trim() || "it" : `the ${kind.noun}${name}`;
  const outcome = spec === null ? `Deleted ${subject}` : `Restored ${subject}`;
  return `${outcome}, as revision ${revision}. Another undo reverts this.\n`;
}

/** A column for each field, with the key first. */
function listOptions({ key, shown, noun }: ResourceKind): CommandOptions {
  if (!(shown instanceof z.ZodObject)) return {};
  const columns = [...new Set([...key, ...Object.keys(shown.shape)])].map(
    (field): Column<unknown> => ({
      title: field.replaceAll(/[A-Z]/g, " $&"),
      of: (row) => cellText((row as Fields)[field]),
      isOptional: true,
      ...(BOOKKEEPING.includes(field) && { isWide: true }),
    }),
  );
  return { columns, emptyText: `There are no ${noun}s` };
}

/** A list of objects would not fit, so it is counted. */
function cellText(value: unknown): string | undefined {
  if (value === undefined || value === null || value === "") return undefined;
  if (typeof value === "string") return value.replace(/\n.+/s, " ...").trimEnd();
  if (!Array.isArray(value)) return valueText(value);
  return value.some((item) => typeof item === "object") ? String(value.length) : value.join(", ");
}
