import { createHash } from "node:crypto";
import type { Revised } from "@pi-controller/roster";
import { fieldError, MeshError, REVISION_FIELD } from "@pi-controller/schema";

interface EntityTag {
  readonly isWeak: boolean;
  readonly value: string;
}

/** The next tag of a list, which may contain commas (RFC 9110 section 8.8.3), after any empty elements (section 5.6.1). */
const NEXT_TAG = /[, \t]*(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*(?=,|$)/gy;
/** Separates the record's revision from the digest of the response. */
const SEPARATOR = ".";
const MAX_TAGS = 64;

/**
 * A strong entity tag, which changes whenever the response does (RFC 9110 section 8.8.1). It begins with the record's revision,
 * the only part that `If-Match` compares, because measured values change all the time.
 */
export function entityTag({ value, revision }: Revised<unknown>): string {
  return `"${revision}${SEPARATOR}${revisionOf(value)}"`;
}

/**
 * Extracts the revisions from `If-Match` (RFC 9110 section 13.1.1). Weak tags never match, and are left out.
 *
 * @returns undefined if the header is missing or `*`
 * @throws MeshError INVALID_ARGUMENT for a malformed header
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

/** The error for an `If-Match` that cannot be compared with anything. Ignoring it would promise a check that was not made. */
export function noRevision(): MeshError {
  const fields = [{ field: REVISION_FIELD, message: "is not supported by this request" }];
  return new MeshError("FAILED_PRECONDITION", "This request has no revision to compare: leave out If-Match", {
    fields,
  });
}

/** A revision that stands for some JSON. */
export function revisionOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
}

/** Whether `If-None-Match` lists this tag, so that the client's copy is current (RFC 9110 section 13.1.2). */
export function clientHas(header: string | undefined, tag: string): boolean {
  if (header === undefined) return false;
  if (header.trim() === "*") return true;
  // A malformed header is ignored, and the full response is sent.
  return parseTags(header)?.some(({ value }) => `"${value}"` === tag) ?? false;
}

/** @returns undefined for a malformed header */
function parseTags(header: string): readonly EntityTag[] | undefined {
  // The expression is sticky, so matching stops at the first text that is not a tag.
  const matches = [...header.matchAll(NEXT_TAG)];
  const rest = header.replace(NEXT_TAG, "");
  if (matches.length === 0 || matches.length > MAX_TAGS || /[^, \t]/.test(rest)) return undefined;
  return matches.map(([, weak, value = ""]) => ({ isWeak: weak !== undefined, value }));
}
