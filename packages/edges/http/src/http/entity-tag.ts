import { createHash } from "node:crypto";
import type { Revised } from "@pi-controller/roster";
import { fieldError } from "@pi-controller/schema";

interface EntityTag {
  readonly isWeak: boolean;
  readonly value: string;
}

/** The next tag of a list, which may contain commas (RFC 9110 section 8.8.3), after any empty elements (section 5.6.1). */
const NEXT_TAG = /[, \t]*(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*(?=,|$)/gy;
/** Between the revision of the record and the digest of what was shown. */
const SEPARATOR = ".";
const MAX_TAGS = 64;

/**
 * A strong entity tag: another one whenever the answer is (RFC 9110 section 8.8.1). It begins with the revision of the
 * record, which is all that a PUT can change and that `If-Match` has to guard: measured values change all the time.
 */
export function entityTag({ value, revision }: Revised<unknown>): string {
  const shown = createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
  return `"${revision}${SEPARATOR}${shown}"`;
}

/**
 * The revisions that a client will change, from `If-Match` (RFC 9110 section 13.1.1).
 *
 * @returns undefined when there is no such header, or any revision will do (`*`); nothing of weak tags, which never match
 * @throws MeshError INVALID_ARGUMENT for what is no list of entity tags
 */
export function revisionsOfIfMatch(header: string | undefined): readonly string[] | undefined {
  if (header === undefined || header.trim() === "*") return undefined;
  const tags = parseTags(header);
  if (tags === undefined) {
    const message = 'must be entity tags in quotes, separated by commas, such as "0123456789abcdef", or *';
    throw fieldError("Invalid header: If-Match", "If-Match", message);
  }
  return tags.flatMap(({ isWeak, value }) => (isWeak ? [] : [value.split(SEPARATOR, 1)[0] ?? ""]));
}

/** True when `If-None-Match` names this tag: the client has the answer (RFC 9110 section 13.1.2). */
export function clientHas(header: string | undefined, tag: string): boolean {
  if (header === undefined) return false;
  if (header.trim() === "*") return true;
  // What cannot be read is no condition: the answer is sent whole.
  return parseTags(header)?.some(({ value }) => `"${value}"` === tag) ?? false;
}

/** @returns undefined for what is no list of entity tags */
function parseTags(header: string): readonly EntityTag[] | undefined {
  // The expression is sticky: it stops at the first text that is no tag, and all from there on is the rest.
  const matches = [...header.matchAll(NEXT_TAG)];
  const rest = header.replace(NEXT_TAG, "");
  if (matches.length === 0 || matches.length > MAX_TAGS || /[^, \t]/.test(rest)) return undefined;
  return matches.map(([, weak, value = ""]) => ({ isWeak: weak !== undefined, value }));
}
