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
  if (Array.isArray(before) && Array.isArray(after)) {
    const [old, current] = [byName(before), byName(after)];
    return old && current ? entryChanges(old, current, path) : [`${path}: ${listChange(before, after)}`];
  }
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

/** @returns undefined unless each item has a name of its own, as the entries of a template do */
function byName(items: readonly unknown[]): Map<string, Fields> | undefined {
  const named = new Map<string, Fields>();
  for (const item of items)
    if (isFields(item) && typeof item["name"] === "string") named.set(item["name"], item);
  return named.size === items.length ? named : undefined;
}

function entryChanges(before: Map<string, Fields>, after: Map<string, Fields>, path: string): string[] {
  const [old, current] = [[...before.keys()], [...after.keys()]];
  const edits = current
    .filter((name) => before.has(name))
    .flatMap((name) => changesBetween(before.get(name), after.get(name), `${path}.${name}`));
  return [...changesBetween(old, current, path), ...edits];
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
