// Says in a few words how two versions of a resource differ.
import { isDeepStrictEqual } from "node:util";

type Fields = Readonly<Record<string, unknown>>;

/** One phrase for each field that differs, such as `title: Hall -> Porch` or `users: added ada, removed bob`. */
export function changesBetween(before: unknown, after: unknown, path = ""): string[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (isFields(before) && isFields(after)) {
    return Object.keys({ ...before, ...after }).flatMap((key) =>
      changesBetween(before[key], after[key], path === "" ? key : `${path}.${key}`),
    );
  }
  if (Array.isArray(before) && Array.isArray(after)) return [`${path}: ${listChange(before, after)}`];
  const hasLines = [before, after].some((value) => typeof value === "string" && value.includes("\n"));
  if (!hasLines) return [`${path}: ${valueText(before)} -> ${valueText(after)}`];
  const linesOf = (value: unknown) => (typeof value === "string" ? value.split("\n") : []);
  const [added, removed] = [
    without(linesOf(after), linesOf(before)),
    without(linesOf(before), linesOf(after)),
  ];
  return [`${path}: lines changed (+${added.length}, -${removed.length})`];
}

/** A value on one line, without the quotes of JSON. */
export function valueText(value: unknown): string {
  if (value === undefined || value === null) return "(none)";
  if (Array.isArray(value)) return `[${value.map(valueText).join(", ")}]`;
  if (!isFields(value)) return typeof value === "string" && value !== "" ? value : JSON.stringify(value);
  const entries = Object.entries(value).map(([key, inner]) => `${key}: ${valueText(inner)}`);
  return `{${entries.join(", ")}}`;
}

function listChange(before: readonly unknown[], after: readonly unknown[]): string {
  const parts = Object.entries({ added: without(after, before), removed: without(before, after) })
    .filter(([, items]) => items.length > 0)
    .map(([verb, items]) => `${verb} ${items.map(valueText).join(", ")}`);
  return parts.join(", ") || "reordered";
}

/** Each of `others` takes away one equal item. */
function without(items: readonly unknown[], others: readonly unknown[]): unknown[] {
  const left = [...items];
  for (const other of others) {
    const index = left.findIndex((item) => isDeepStrictEqual(item, other));
    if (index >= 0) left.splice(index, 1);
  }
  return left;
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
