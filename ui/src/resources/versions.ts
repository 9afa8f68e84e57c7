// Compares, merges and steps through the versions of a resource.
import type { Rule } from "@pi-controller/schema";
import { ruleText } from "../security/roles/rules.ts";
import { labelOf } from "./labels.ts";
import type { Revision, Values } from "./resource.ts";

/** Ignores the order of keys, and the difference between null and a missing field. */
export function isSame(one: unknown, other: unknown): boolean {
  if (!isObject(one) || !isObject(other)) return (one ?? null) === (other ?? null);
  return Object.keys({ ...one, ...other }).every((key) => isSame(one[key], other[key]));
}

function isObject(value: unknown): value is Values {
  return typeof value === "object" && value !== null;
}

/** Takes the other user's value for each field that this user has left as it was. */
export function merged<Draft extends object>(base: Draft, mine: Draft, theirs: Draft): Draft {
  const changed = Object.entries(mine).filter(([field, value]) => !isSame(value, (base as Values)[field]));
  return { ...theirs, ...Object.fromEntries(changed) };
}

/**
 * The revision that Undo goes back to. An undo is itself a revision, which a second one would merely revert.
 *
 * @param revisions newest first
 * @param undone maps the id of each revision that an undo has made to the one that it went back to
 */
export function undoTarget(
  revisions: readonly Revision[],
  undone: ReadonlyMap<string, string>,
): Revision | undefined {
  const inForce = revisions.filter(({ state }) => state !== "overruled");
  let from = inForce[0]?.revisionId;
  for (const { revisionId, spec, ...rest } of inForce) {
    if (revisionId === from) from = undone.get(revisionId);
    else if (from === undefined && !isSame(spec, inForce[0]?.spec)) return { revisionId, spec, ...rest };
  }
  return undefined;
}

export interface Difference {
  readonly label: string;
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** With this many unchanged lines, a list shows only the others. */
const MAX_SAME_LINES = 8;
/** A spec has only the digest of a secret, which tells a reader nothing. */
const DIGEST = /^secrets?$|Hash$|Digest$/;
/** Its start is enough to tell two apart. */
const SHA_256 = /^((?:sha256:)?[0-9a-f]{12})[0-9a-f]{52}$/;

/** @param names the names of nodes by their ids */
export function differencesOf(
  versions: { readonly before: Values; readonly after: Values; readonly noun: string },
  names: ReadonlyMap<string, string>,
): Difference[] {
  const fields = Object.keys({ ...versions.before, ...versions.after });
  return fields.flatMap((field) => {
    const label = labelOf(field, versions.noun);
    const [before, after] = [versions.before, versions.after].map((spec) =>
      linesOf(field, spec[field], names),
    );
    if (before === undefined || after === undefined || isSame(before, after)) return [];
    if (DIGEST.test(field)) {
      const isSet = [before.length > 0, after.length > 0];
      return {
        label,
        before: isSet[0] ? ["set"] : [],
        after: isSet[1] ? [isSet[0] ? "replaced" : "set"] : [],
      };
    }
    const removed = before.filter((line) => !after.includes(line));
    const added = after.filter((line) => !before.includes(line));
    const isLong = before.length - removed.length >= MAX_SAME_LINES;
    return isLong && removed.length + added.length > 0
      ? { label, before: ["…", ...removed], after: ["…", ...added] }
      : { label, before, after };
  });
}

/** A value in words: a line for each item of a list. There are none if it is empty. */
export function linesOf(field: string, value: unknown, names: ReadonlyMap<string, string>): string[] {
  if (value === undefined || value === null || value === "") return [];
  if (typeof value === "string")
    return (names.get(value) ?? value.replace(SHA_256, "$1…")).trimEnd().split("\n");
  // A flag's value is data, whose spelling matters.
  if (field === "value" || typeof value === "number") return [JSON.stringify(value)];
  if (!isObject(value)) return [value === true ? "yes" : "no"];
  if (Array.isArray(value)) return value.map((item) => linesOf(field, item, names).join(", "));
  if ("verbs" in value && "resources" in value) return [ruleText(value as Rule)];
  return Object.entries(value).flatMap(([key, inner]) => {
    const text = linesOf(key, inner, names).join(", ");
    if (field.startsWith("label")) return `${key}=${text}`;
    return text === "" ? [] : `${names.get(key) ?? labelOf(key)}: ${text}`;
  });
}
