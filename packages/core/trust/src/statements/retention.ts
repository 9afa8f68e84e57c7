import type { NodeId } from "@pi-controller/schema";
import { dated, isToken, type Lookup } from "./dating.ts";
import type { Resolution } from "./resolve.ts";
import type { SignedStatement } from "./signed-statement.ts";
import { keyOf, type Statement } from "./statements.ts";
import { type TrustView, viewOf } from "./view.ts";
import { type ExpiringCredential, hasWitnessed, isWitnessedByMajority, witnessedBy } from "./witnesses.ts";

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
  if (endMs === undefined) return false;
  // A credential can be revoked years after it has expired, to end its signatures.
  const revokedMs = isExpiringCredential(statement) && statement.revoked ? Date.parse(statement.issuedAt) : 0;
  return nowMs > Math.max(endMs, revokedMs) + (KEPT_DAYS - MARGIN_DAYS) * DAY_MS;
}

export interface RetentionFacts {
  readonly meshId: string;
  readonly nowMs: number;
  /** This node, if it publishes `witness` statements. */
  readonly witness?: NodeId | undefined;
  /** The statements that this node already had, by key. */
  readonly held: ReadonlyMap<string, SignedStatement>;
}

/**
 * Keys of the statements to drop and no longer accept. Those that are needed for verification are kept: a join token while
 * a member entry refers to it, and an API token or client certificate while a signed record does.
 */
export function forgettable(resolution: Resolution, facts: RetentionFacts): Set<string> {
  const all = [...resolution.standing.values()];
  const find = (key: string) => resolution.standing.get(key);
  const inUse = new Set(
    all.map(({ statement }) => (statement.kind === "member" ? statement.admittedBy.token : undefined)),
  );
  let view: TrustView | undefined;
  function isForgettable(signed: SignedStatement | undefined): boolean {
    if (signed === undefined) return true;
    const statement = isToken(signed.statement) ? dated(signed.statement, find) : signed.statement;
    if (!isOld(statement, facts.nowMs)) return false;
    if (statement.kind === "join-token") return !inUse.has(statement.id);
    if (statement.kind === "dating") return isForgettable(find(`api-token/${statement.token}`));
    if (!isExpiringCredential(statement)) return true;
    view ??= viewOf(resolution, facts.meshId);
    return !isNeeded(statement, view, facts);
  }
  return new Set(all.filter(isForgettable).map(({ key }) => key));
}

/** Only a majority can bring back a forgotten credential, because its revocation would have been forgotten with it. */
function isNeeded(credential: ExpiringCredential, view: TrustView, facts: RetentionFacts): boolean {
  const { held, nowMs, witness } = facts;
  if (isWitnessedByMajority(view, { credential }, nowMs)) return true;
  if (witness === undefined || !held.has(keyOf(credential))) return false;
  return !hasWitnessed(view, witness, credential) || witnessedBy(view, witness, credential).length > 0;
}

function isExpiringCredential(statement: Statement): statement is ExpiringCredential {
  return statement.kind === "api-token" || statement.kind === "client-certificate";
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
