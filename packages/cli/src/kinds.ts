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

interface History {
  readonly items: readonly Revision[];
  readonly initial?: Fields;
}

/** @param key the fields that name the resource, which the command has given already */
function historyOptions(
  key: readonly string[],
): CommandOptions<unknown, History, Revision & { change: string }> {
  return {
    rows: ({ initial, items }) =>
      items.map((item, index) => ({
        ...item,
        change: changeOf(item, specBefore(item, items.slice(index + 1), initial), key),
      })),
    columns: [
      { title: "Revision", of: ({ revision }) => revision },
      { title: "Id", of: ({ revisionId }) => revisionId, isWide: true },
      { title: "State", of: ({ state }) => state },
      { title: "Changed", of: ({ changedAt }) => changedAt },
      { title: "By", of: ({ changedBy }) => changedBy },
      { title: "Change", of: ({ change }) => change },
    ],
  };
}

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
  return items instanceof z.ZodArray && isRevision(items.element)
    ? historyOptions(kind?.key ?? ["name"])
    : {};
}

function isRevision(schema: unknown): boolean {
  return schema instanceof z.ZodObject && "revisionId" in schema.shape && "spec" in schema.shape;
}

/**
 * @param earlier newest first
 * @returns null if the resource did not exist, and undefined if the history does not reach that far
 */
function specBefore(
  { revision, state }: Revision,
  earlier: readonly Revision[],
  initial: Fields | undefined,
): Fields | null | undefined {
  // Concurrent changes of different parts share a number, and the later one is shown on top of the other.
  const before = earlier.find(
    (each) => each.state !== "overruled" && (state !== "overruled" || each.revision < revision),
  );
  if (before !== undefined) return before.spec;
  return revision === 1 ? (initial ?? null) : undefined;
}

function changeOf({ spec }: Revision, before: Fields | null | undefined, key: readonly string[]): string {
  if (spec === null) return "deleted";
  const { secretDigest: digest = null, ...fields } = spec;
  if (!before) {
    const settings = Object.fromEntries(Object.entries(fields).filter(([field]) => !key.includes(field)));
    const text = valueText({ ...settings, ...(digest !== null && { secret: "set" }) });
    return `${before === null ? "created" : "was"} ${text}`;
  }
  const { secretDigest: digestBefore = null, ...fieldsBefore } = before;
  const changes = changesBetween(fieldsBefore, fields);
  if (digest !== digestBefore)
    changes.push(`secret: ${digest === null ? "removed" : digestBefore === null ? "set" : "changed"}`);
  return changes.join("; ") || "saved again";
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
