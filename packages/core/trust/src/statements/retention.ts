import { dated, isToken, type Lookup } from "./dating.ts";
import type { SignedStatement } from "./signed-statement.ts";
import type { Statement } from "./statements.ts";

const DAY_MS = 86_400_000;
/** Expired statements are kept this long, so that users can see them and differing clocks do no harm. */
const KEPT_DAYS = 30;
/** Keeps peers whose clocks differ by less than this from repeatedly deleting and restoring a record. */
const MARGIN_DAYS = 1;

/** A statement's expiry in Unix ms; undefined if it never expires. */
function expiryMs(statement: Statement): number | undefined {
  return "expiresAt" in statement ? Date.parse(statement.expiresAt) : undefined;
}

/** Whether a statement is too old to propagate. @param find looks up a token's date correction */
export function isOutdated(statement: Statement, nowMs: number, find: Lookup): boolean {
  const endMs = expiryMs(isToken(statement) ? dated(statement, find) : statement);
  return endMs !== undefined && nowMs > endMs + (KEPT_DAYS - MARGIN_DAYS) * DAY_MS;
}

/**
 * Keys of the statements to drop and no longer accept. A join token is kept while a member entry refers to it, because
 * verifying the entry needs it.
 */
export function forgettable(standing: ReadonlyMap<string, SignedStatement>, nowMs: number): Set<string> {
  const all = [...standing.values()];
  const find = (key: string) => standing.get(key);
  const inUse = new Set(
    all.map(({ statement }) => (statement.kind === "member" ? statement.admittedBy.token : undefined)),
  );
  const keys = all.filter(({ statement }) => {
    if (!isOld(isToken(statement) ? dated(statement, find) : statement, nowMs)) return false;
    return statement.kind !== "join-token" || !inUse.has(statement.id);
  });
  return new Set(keys.map(({ key }) => key));
}

/**
 * Whether a document record can be removed, because it expired long ago or its user was deleted.
 *
 * @param isDeleted whether a user is known and deleted
 */
export function isOver(statement: Statement, nowMs: number, isDeleted: (user: string) => boolean): boolean {
  if ("user" in statement && statement.kind !== "client-certificate" && isDeleted(statement.user))
    return true;
  return isOld(statement, nowMs);
}

function isOld(statement: Statement, nowMs: number): boolean {
  const endMs = expiryMs(statement);
  return endMs !== undefined && nowMs > endMs + KEPT_DAYS * DAY_MS;
}
