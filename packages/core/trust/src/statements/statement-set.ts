import { createHash } from "node:crypto";
import { isByAuthority } from "./precedence.ts";
import { type Resolution, resolve } from "./resolve.ts";
import { forgettable, isOld } from "./retention.ts";
import type { SignedStatement } from "./signed-statement.ts";
import type { Statement } from "./statements.ts";

/** The current statements among all that this node has received. Immutable. */
export interface StatementSet {
  readonly resolution: Resolution;
  /** Equal on two peers if they have the same statements. */
  readonly hash: string;
}

export interface Addition {
  readonly set: StatementSet;
  /** The statements that have just become current. */
  readonly changed: readonly SignedStatement[];
  /** Keys that no longer have a current statement. */
  readonly dropped: readonly string[];
  readonly refused: ReadonlyMap<SignedStatement, string>;
}

/** Verifies stored statements. @throws MeshError FAILED_PRECONDITION if the genesis is missing */
export function statementSet(statements: Iterable<SignedStatement>, meshId: string): StatementSet {
  return setOf(resolve(statements, meshId));
}

/** Adds statements to a set, without modifying the original. */
export function addTo(
  before: StatementSet,
  incoming: readonly SignedStatement[],
  { meshId, nowMs, limits }: { readonly meshId: string; readonly nowMs: number; readonly limits: SetLimits },
): Addition {
  const standing = before.resolution.standing;
  const resolveWith = (more: readonly SignedStatement[]) => resolve([...standing.values(), ...more], meshId);
  const verified = resolveWith(incoming);
  // Only verified statements count against the limits.
  const refused = beyondLimits(standing, verified.standing, { limits, nowMs });
  const full = new Set([...refused.keys()].map(({ key }) => key));
  const taken = full.size === 0 ? incoming : incoming.filter(({ key }) => !full.has(key));
  const resolved = full.size === 0 ? verified : resolveWith(taken);
  for (const { signed, reason } of [...verified.rejected, ...resolved.rejected]) refused.set(signed, reason);
  for (const signed of incoming) {
    if (full.has(signed.key) && !refused.has(signed))
      refused.set(signed, "there is no space left for its key");
  }
  const over = forgettable(resolved.standing, standing, nowMs);
  const resolution =
    over.size === 0
      ? resolved
      : { ...resolved, standing: new Map([...resolved.standing].filter(([key]) => !over.has(key))) };
  for (const signed of taken) {
    if (refused.has(signed) || resolution.standing.get(signed.key)?.digest === signed.digest) continue;
    if (resolution.standing.has(signed.rivalKey)) continue;
    refused.set(
      signed,
      over.has(signed.key) ? "it expired long ago" : "it is superseded by another statement",
    );
  }
  const changed = [...resolution.standing.values()].filter((signed) => standing.get(signed.key) !== signed);
  const dropped = [...standing.keys()].filter((key) => !resolution.standing.has(key));
  const same = changed.length === 0 && dropped.length === 0;
  return { set: same ? before : setOf(resolution), changed, dropped, refused };
}

function setOf(resolution: Resolution): StatementSet {
  let hash: string | undefined;
  return {
    resolution,
    get hash() {
      hash ??= hashOf(resolution.standing.values());
      return hash;
    },
  };
}

function hashOf(statements: Iterable<SignedStatement>): string {
  const lines = [...statements].map(({ key, digest }) => `${key} ${digest}\n`).sort();
  return createHash("sha256").update(lines.join("")).digest("base64url");
}

export interface SetLimits {
  readonly maxStatements: number;
  /** Total stored size. */
  readonly maxBytes: number;
  /** Limits the statements that one user can sign without the authority. */
  readonly maxTokensOfUser: number;
  readonly maxTokenBytesOfUser: number;
}

export const defaultSetLimits: SetLimits = {
  maxStatements: 20_000,
  maxBytes: 32 * 1024 * 1024,
  maxTokensOfUser: 500,
  maxTokenBytesOfUser: 1024 * 1024,
};

/**
 * The share of the total size that signers other than the authority may use. The rest is reserved, so that it can
 * always revoke.
 */
const SHARE_OF_OTHERS = 0.5;
/** Long-expired tokens get this many times the limits of current ones, because each record may need its own. */
const KEPT_TOKENS_FACTOR = 5;

/** The total size of a group of statements, and its limit. */
interface Account {
  count: number;
  bytes: number;
  readonly maxCount: number;
  readonly maxBytes: number;
  readonly tooMany: string;
}

/**
 * Returns the statements that exceed the limits, each with a reason.
 *
 * @param before the current statements by key, which stay regardless of the limits
 * @param after the verified statements that would replace them
 */
function beyondLimits(
  before: ReadonlyMap<string, SignedStatement>,
  after: ReadonlyMap<string, SignedStatement>,
  { limits, nowMs }: { readonly limits: SetLimits; readonly nowMs: number },
): Map<SignedStatement, string> {
  const beyond = new Map<SignedStatement, string>();
  const changed = [...after.values()].filter((signed) => before.get(signed.key) !== signed);
  if (changed.length === 0) return beyond;
  const capacity = new StatementCapacity(before.values(), limits, nowMs);
  const isOfOthers = ({ envelope }: SignedStatement) => Number(!isByAuthority(envelope));
  for (const signed of changed.sort((one, other) => isOfOthers(one) - isOfOthers(other))) {
    const reason = capacity.whyFull(signed, before.get(signed.key));
    if (reason !== undefined) beyond.set(signed, reason);
  }
  return beyond;
}

/** Tracks how many more statements and bytes fit within the limits. */
class StatementCapacity {
  readonly #limits: SetLimits;
  readonly #nowMs: number;
  readonly #all: Account;
  readonly #others: Account;
  readonly #tokensOf = new Map<string, Account>();

  constructor(statements: Iterable<SignedStatement>, limits: SetLimits, nowMs: number) {
    const { maxStatements, maxBytes } = limits;
    this.#limits = limits;
    this.#nowMs = nowMs;
    this.#all = account(maxStatements, maxBytes, "there are too many statements");
    this.#others = account(
      maxStatements * SHARE_OF_OTHERS,
      maxBytes * SHARE_OF_OTHERS,
      "there are too many statements that are not signed by the authority",
    );
    for (const signed of statements) this.#count(signed, 1);
  }

  /** Counts a statement in place of its predecessor if it fits, or returns why it does not. */
  whyFull(signed: SignedStatement, before: SignedStatement | undefined): string | undefined {
    const accountsBefore = before === undefined ? [] : this.#accountsOf(before);
    for (const taken of this.#accountsOf(signed)) {
      const replaced = accountsBefore.includes(taken) ? before : undefined;
      if (replaced === undefined && taken.count >= taken.maxCount) return taken.tooMany;
      const growth = signed.bytes - (replaced?.bytes ?? 0);
      if (growth > 0 && taken.bytes + growth > taken.maxBytes) return "the statements exceed the size limit";
    }
    if (before !== undefined) this.#count(before, -1);
    this.#count(signed, 1);
    return undefined;
  }

  #count(signed: SignedStatement, sign: 1 | -1): void {
    for (const counted of this.#accountsOf(signed)) {
      counted.count += sign;
      counted.bytes += sign * signed.bytes;
    }
  }

  #accountsOf({ envelope, statement }: SignedStatement): readonly Account[] {
    if (isByAuthority(envelope)) return [this.#all];
    const user = userWhoAdds(statement);
    if (user === undefined) return [this.#all, this.#others];
    // Counted apart, so that a user with many tokens can still log in, and old tokens leave room for new ones.
    const isKept = isOld(statement, this.#nowMs);
    const owner = `${isKept ? "kept" : statement.kind} ${user}`;
    const factor = isKept ? KEPT_TOKENS_FACTOR : 1;
    const { maxTokensOfUser, maxTokenBytesOfUser } = this.#limits;
    const tokens =
      this.#tokensOf.get(owner) ??
      account(factor * maxTokensOfUser, factor * maxTokenBytesOfUser, "its user has too many tokens");
    this.#tokensOf.set(owner, tokens);
    return [this.#all, this.#others, tokens];
  }
}

/** For the kinds of which a user can sign any number. */
function userWhoAdds(statement: Statement): string | undefined {
  const { kind } = statement;
  if (kind === "kept-signatures") return statement.author;
  return kind === "api-token" || kind === "renamed-grant" || kind === "code-use" ? statement.user : undefined;
}

function account(maxCount: number, maxBytes: number, tooMany: string): Account {
  return { count: 0, bytes: 0, maxCount, maxBytes, tooMany };
}
