import { editOf, hasSeen } from "./lineage.ts";
import type { SignedStatement } from "./signed-statement.ts";
import { keyOf } from "./signed-statement.ts";
import type { Envelope, Statement } from "./statements.ts";

/**
 * Selects the statements to keep: the winner of each key, and after a user's or role's winner its rivals, which are the
 * statements that no other one has seen.
 *
 * @param statements all valid
 * @returns one list for each key
 */
export function keptStatements(statements: readonly SignedStatement[]): SignedStatement[][] {
  return [...Map.groupBy(statements, ({ statement }) => keyOf(statement))].map(([key, versions]) => {
    const ordered = versions.sort((one, other) => compareStatements(other, one));
    const isRival = ({ statement }: SignedStatement, index: number) =>
      (statement.kind === "user" || statement.kind === "role") &&
      !ordered.slice(0, index).some((higher) => hasSeen(higher.statement, editOf(statement)));
    return ordered
      .filter((signed, index) => index === 0 || isRival(signed, index))
      .map((signed, index) => signed.under(index === 0 ? key : signed.rivalKey));
  });
}

/**
 * Orders two valid statements with the same key; positive if `one` wins. The order is total, so peers converge
 * regardless of arrival order. The higher version wins, except that:
 * - termination is permanent: a token revoked or a user deleted on one side of a partition does not come back because
 *   the other side has a higher version;
 * - a credential that was revoked as stolen stays so;
 * - a revocation that covers more member versions wins, and of equal versions a theft over a retirement;
 * - the earliest logout of a token wins, so that its holder cannot undo one;
 * - a later root wins, and then a finished replacement.
 */
export function compareStatements(one: SignedStatement, other: SignedStatement): number {
  const [first, second] = [rank(one), rank(other)];
  for (const [index, value] of first.entries()) {
    const difference = value - (second[index] ?? 0);
    if (difference !== 0) return difference;
  }
  const byText = compareTexts(one.envelope.statement, other.envelope.statement);
  if (byText !== 0) return byText;
  // A key holder can produce several signatures for one text, so break that tie too.
  return compareTexts(JSON.stringify(one.envelope.signatures), JSON.stringify(other.envelope.signatures));
}

function compareTexts(text: string, other: string): number {
  return text === other ? 0 : text > other ? 1 : -1;
}

/** The sort key, most significant number first. It has the same length for all statements of one kind. */
function rank({ statement }: SignedStatement): number[] {
  const { kind, version } = statement;
  if (kind === "revocation")
    return [statement.memberVersion, version, Number(statement.retired === undefined)];
  if (kind === "token-logout") return [-Date.parse(statement.endedAt)];
  if (kind === "root") return [statement.generation, Number(statement.isFinished), version];
  const isStolen = kind !== "user" && "stolen" in statement && statement.stolen === true;
  return [Number(hasEnded(statement)), Number(isStolen), version, Number(isDeletedRole(statement))];
}

/** The envelope must have been verified, because this does not check signatures. */
export function isByAuthority(envelope: Envelope): boolean {
  return envelope.signatures.some(({ by }) => by.kind === "authority");
}

/** Whether the statement ends its subject permanently. */
export function hasEnded(statement: Statement): boolean {
  return statement.kind === "user" ? statement.deleted : "revoked" in statement && statement.revoked;
}

/** A deleted role can be recreated by a higher version. */
function isDeletedRole(statement: Statement): boolean {
  return statement.kind === "role" && statement.deleted;
}
