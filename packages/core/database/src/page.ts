import { fieldError } from "@pi-controller/schema";

/** A row with its insertion sequence number. */
interface Counted {
  readonly sequence: number;
}

/**
 * Reads a page of rows, newest first. The next page's cursor is the sequence number of the last row.
 *
 * @param page `cursor` comes from the previous page
 * @param read returns the rows with a sequence number below `before`, newest first
 * @throws MeshError INVALID_ARGUMENT for an invalid cursor, or the error of `read`
 */
export function readPage<Row extends Counted>(
  page: { readonly limit: number; readonly cursor?: string | undefined },
  read: (before: number, limit: number) => readonly Row[],
): { readonly rows: readonly Row[]; readonly nextCursor: string | null } {
  const before = page.cursor === undefined ? Number.MAX_SAFE_INTEGER : placeOf(page.cursor);
  // Read one extra row to find out whether there is a next page.
  const found = read(before, page.limit + 1);
  const rows = found.slice(0, page.limit);
  return { rows, nextCursor: found.length > rows.length ? String(rows.at(-1)?.sequence ?? before) : null };
}

function placeOf(cursor: string): number {
  if (/^\d{1,15}$/.test(cursor)) return Number(cursor);
  throw fieldError("Invalid cursor", "cursor", "must be the nextCursor of an earlier page");
}
