import { isDeepStrictEqual } from "node:util";

export type Fields = Readonly<Record<string, unknown>>;

/** Deeper than any input, and shallow enough for the stack. Below it, a patch replaces. */
const MAX_DEPTH = 64;

export function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Whether a client has sent back a value as it was shown, which is without its undefined fields. */
export function isAsShown(sent: unknown, shown: unknown): boolean {
  return sent === shown || isDeepStrictEqual(sent, JSON.parse(JSON.stringify(shown ?? null)));
}

/** Applies a JSON merge patch (RFC 7396), and changes neither argument. */
export function mergePatch(target: unknown, patch: unknown, depth = 0): unknown {
  if (!isFields(patch) || depth > MAX_DEPTH) return patch;
  // A map, because a name could be `__proto__`.
  const merged = new Map(isFields(target) ? Object.entries(target) : []);
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) merged.delete(name);
    else merged.set(name, mergePatch(merged.get(name), value, depth + 1));
  }
  return Object.fromEntries(merged);
}
