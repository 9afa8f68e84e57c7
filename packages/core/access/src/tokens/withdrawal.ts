// A node that joins later cannot tell an old record from one that a former user has backdated. So a withdrawal of access first lists
// the signatures that are valid at that moment. Nobody can add to such a list with the access that ends.
import { isDeepStrictEqual } from "node:util";
import { nextTurn } from "@pi-controller/runtime/turns";
import { DAY_MS, type Rule } from "@pi-controller/schema";
import {
  coversRules,
  type Envelope,
  newTokenId,
  SIGNATURES_PER_LIST,
  type SigningKey,
  type Trust,
  type TrustView,
} from "@pi-controller/trust";
import { timestamp } from "../authentication/principal.ts";
import { effectiveRules } from "../authorize.ts";
import { dependsOnPassword, type IntentClaims, readClaims } from "./intent-claims.ts";
import { lastingSignerOf } from "./intents.ts";
import { findKept, formerRulesOf, hashOf, type KeptList, mayBeStolen } from "./kept-signatures.ts";

/** Time enough for some node to say that its records need a new list, even if a clock is wrong by a year. */
const UNCLAIMED_FOR_MS = 2 * 365 * DAY_MS;
/** For each of `rules` and `scope`, so that a list stays within the size limit of a statement. */
const MAX_RULE_CHARACTERS = 18_000;
/** About 10 ms on a Pi. */
const READ_PER_TURN = 100;

/** Port: lists the signatures of all records that are valid on this node now, with their signers' rights. Never rejects. */
export type ValidSignatures = () => Promise<readonly string[]>;

export interface WithdrawalComponents {
  readonly trust: Pick<Trust, "now" | "publish" | "sign" | "view">;
  readonly validSignatures: ValidSignatures;
}

/** The access that is about to end or shrink. */
export interface Withdrawal {
  /** The ids of users who lose rights, or all their logins. */
  readonly users?: readonly string[];
  /** The id of a user who changes their password. */
  readonly passwordOf?: string;
  /** The ids of API tokens and OpenID providers, and the fingerprints of client certificates. */
  readonly credentials?: readonly string[];
  readonly nodes?: readonly string[];
  /** A thief may have used it, so nothing is listed, and its earlier lists are revoked. */
  readonly stolen?: boolean | undefined;
}

type Heading = Pick<KeptList, "author" | "credential" | "rules" | "scope" | "tokenNode">;

/**
 * Publishes the lists for a withdrawal. Call it just before that is published, so that no node sees it without them.
 *
 * @param key the authority, or a user who withdraws their own access
 * @returns what it has published
 * @throws MeshError as `Trust.publish`
 */
export async function keepSignatures(
  components: WithdrawalComponents,
  withdrawal: Withdrawal,
  key: SigningKey,
): Promise<Envelope[]> {
  const { trust } = components;
  const isAuthority = key.signer.kind === "authority";
  const groups = withdrawal.stolen === true ? [] : await groupsToList(components, withdrawal, isAuthority);
  const common = { kind: "kept-signatures", expiresAt: timestamp(trust.now() + UNCLAIMED_FOR_MS) } as const;
  const lists = groups.flatMap(([heading, all]) =>
    chunksOf(all).map((hashes) => ({ ...common, ...heading, id: newTokenId(), hashes, revoked: false })),
  );
  // These never expire, or a member could put the list back.
  const revocations = (isAuthority ? stolenLists(withdrawal, trust.view) : []).map(({ author, id }) => ({
    ...common,
    ...{ id, author, rules: [], scope: null, hashes: [], revoked: true },
    expiresAt: timestamp(Number.POSITIVE_INFINITY),
  }));
  const envelopes = [...lists, ...revocations].map((draft) => trust.sign(draft, [key]));
  if (envelopes.length > 0) await trust.publish(envelopes);
  return envelopes;
}

/** Includes those of earlier thefts, because the statement that reports a token as stolen goes with the token's user. */
function stolenLists({ credentials = [], stolen, users = [] }: Withdrawal, view: TrustView): KeptList[] {
  const isAffected = ({ author, credential = "" }: KeptList) =>
    users.includes(author) || credentials.includes(credential);
  return (view.keptSignatures ?? []).filter(
    (list) => list.rules !== null && ((stolen === true && isAffected(list)) || mayBeStolen(list, view)),
  );
}

/** The hashes of the affected signatures that no list keeps yet, by what their list has to say about them. */
async function groupsToList(
  { trust, validSignatures }: WithdrawalComponents,
  withdrawal: Withdrawal,
  isAuthority: boolean,
): Promise<[Heading, string[]][]> {
  const signatures = [...new Set(await validSignatures())];
  const { view } = trust;
  const rulesOf = (id: string) => effectiveRules(view.users.get(id)?.roles ?? [], view, null);
  const groups = new Map<string, [Heading, string[]]>();
  function groupOf({ author, credential, scope, tokenNode }: Omit<Heading, "rules">): string[] {
    const rules = isAuthority ? fitting(rulesOf(author)) : null;
    const heading = { author, credential, rules, scope: scope && fitting(scope), tokenNode };
    const key = JSON.stringify(heading);
    const group = groups.get(key) ?? [heading, []];
    groups.set(key, group);
    return group[1];
  }
  // Formulas have no signature, so the rights are noted even without one.
  for (const author of withdrawal.users ?? []) {
    if (
      view.users.get(author)?.disabled === false &&
      !coversRules(formerRulesOf(view, author), rulesOf(author))
    )
      groupOf({ author, scope: null });
  }
  // All signatures of one login go into the same group, so only the first is verified again.
  const byLogin = new Map<string, string[]>();
  for (const [index, signature] of signatures.entries()) {
    if (index % READ_PER_TURN === READ_PER_TURN - 1) await nextTurn();
    const claims = readClaims(signature);
    if (claims === undefined || !isAffected(claims, withdrawal, view)) continue;
    const kept = findKept(signature, claims, view);
    if (kept !== undefined && (kept.keptBy === "authority" || (kept.keptBy === "user" && !isAuthority)))
      continue;
    const { cred, digest, sub: author } = claims;
    const login = `${author} ${cred} ${kept?.keptBy}`;
    if (!byLogin.has(login)) {
      const signer = await lastingSignerOf(signature, digest, view).catch(() => undefined);
      if (signer === undefined) continue;
      const scope = isDeepStrictEqual(signer.rules, rulesOf(author)) ? null : [...signer.rules];
      const tokenNode = kept?.tokenNode ?? view.apiTokens.get(cred)?.node;
      byLogin.set(login, groupOf({ author, credential: credentialOf(claims), scope, tokenNode }));
    }
    byLogin.get(login)?.push(hashOf(signature));
  }
  return [...groups.values()];
}

function isAffected(claims: IntentClaims, withdrawal: Withdrawal, { apiTokens }: TrustView): boolean {
  const { credentials = [], nodes = [], passwordOf, users = [] } = withdrawal;
  const { cred, node, sub, via } = claims;
  // A signature that has outlived its token may rest on the list in the old credential.
  const needsCredential = dependsOnPassword(claims) || (via === "api-token" && !apiTokens.has(cred));
  return (
    users.includes(sub) ||
    (sub === passwordOf && needsCredential) ||
    credentials.includes(credentialOf(claims) ?? "") ||
    nodes.includes(node)
  );
}

function credentialOf({ cred, provider, via }: IntentClaims): string | undefined {
  return via === "session" ? undefined : via === "oidc" ? provider : cred;
}

/** Drops the rules beyond the size limit, which can only take rights away. */
function fitting(rules: readonly Rule[]): Rule[] {
  let characters = 0;
  return rules.filter((rule) => {
    characters += JSON.stringify(rule).length;
    return characters <= MAX_RULE_CHARACTERS;
  });
}

/** There is always one, even if it is empty. */
function chunksOf(hashes: readonly string[]): string[][] {
  return Array.from({ length: Math.max(1, Math.ceil(hashes.length / SIGNATURES_PER_LIST)) }, (_, index) =>
    hashes.slice(index * SIGNATURES_PER_LIST, (index + 1) * SIGNATURES_PER_LIST),
  );
}
