import type { Lineage } from "./lineage-schema.ts";
import type { SignedStatement } from "./signed-statement.ts";
import { keyOf } from "./signed-statement.ts";
import type { Envelope, Statement } from "./statements.ts";

/** About 1 kB. The edits of earlier writers are covered by the floor. */
const MAX_WRITERS = 32;

/** Identifies one statement among those of its key. The writer is empty if it has no lineage. */
export interface Edit {
  readonly writer: string;
  readonly version: number;
}

interface Versioned {
  readonly version: number;
  readonly lineage?: Lineage | undefined;
}

export function editOf({ lineage, version }: Versioned): Edit {
  return { writer: lineage?.writer ?? "", version };
}

/** Whether a statement is that edit or builds on it. Without a lineage that is unknown, and assumed of all lower versions. */
export function hasSeen({ lineage, version }: Versioned, edit: Edit): boolean {
  if (edit.version >= version) return edit.version === version && edit.writer === (lineage?.writer ?? "");
  if (lineage === undefined) return true;
  return edit.version <= Math.max(lineage.floor, lineage.seen[edit.writer] ?? 0);
}

/** The lineage of an edit that replaces these statements. */
export function nextLineage(replaced: readonly Versioned[], { version, writer }: Edit): Lineage {
  const seen = new Map<string, number>();
  for (const [each, last] of replaced.flatMap(({ lineage }) => Object.entries(lineage?.seen ?? {})))
    seen.set(each, Math.max(last, seen.get(each) ?? 0));
  const latest = [...seen.set(writer, version)].sort(([, one], [, other]) => other - one);
  // A forgotten writer raises the floor, or its old statements could be replayed as concurrent ones.
  const floors = replaced.map((each) => each.lineage?.floor ?? each.version);
  const floor = Math.max(latest[MAX_WRITERS]?.[1] ?? 0, ...floors);
  return { writer, seen: Object.fromEntries(latest.slice(0, MAX_WRITERS)), floor };
}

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
  return [Number(hasEnded(statement)), version, Number(isDeletedRole(statement))];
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
