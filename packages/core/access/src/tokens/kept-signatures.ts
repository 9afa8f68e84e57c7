// Reads the lists of signatures that outlive the access with which they were made. `withdrawal.ts` writes them.
import { hash } from "node:crypto";
import type { Rule } from "@pi-controller/schema";
import {
  type StatementOf,
  type TrustView,
  wasLoginStolen,
  wasNodeStolen,
  wasUserStolen,
} from "@pi-controller/trust";
import { timestamp } from "../authentication/principal.ts";
import { effectiveRules, intersectRules } from "../authorize.ts";
import type { Principal } from "../caller.ts";
import type { IntentClaims } from "./intent-claims.ts";
import { trustsNode } from "./jwt-logins.ts";

const HASH_BYTES = 16;

export type KeptList = StatementOf<"kept-signatures">;

/** What a list says about one of its signatures. */
export interface Kept extends Pick<KeptList, "scope" | "tokenNode"> {
  /** The author, with the rights that the signature keeps. `scope` does not limit them yet. */
  readonly author: Principal;
  /** Only the authority's list outlasts the user's keys and rights. One in a credential does not even outlast the password. */
  readonly keptBy: "authority" | "credential" | "user";
  /** Its API token was gone before the scope was noted, so it keeps a setting, but lends nobody any rights. */
  readonly hasLostToken: boolean;
}

/** For each view, the lists that count, by the hashes in them. */
const indexes = new WeakMap<TrustView, ReadonlyMap<string, KeptList>>();

/**
 * Looks a signature up in the lists. Only valid ones get there, so it needs no further verification.
 *
 * @returns undefined if it has to be verified in the usual way
 */
export function findKept(signature: string, claims: IntentClaims, view: TrustView): Kept | undefined {
  const { cred, iss, node, sub, via } = claims;
  const isByToken = via === "api-token";
  if (iss !== view.meshId || (!isByToken && wasNodeStolen(view, node))) return undefined;
  const listed = indexOf(view).get(`${sub} ${hashOf(signature)}`);
  const list = listed ?? carriedOver(signature, claims, view);
  if (list === undefined) return undefined;
  const { rules, scope, tokenNode } = list;
  const user = view.users.get(sub);
  if (rules === null && user?.disabled !== false) return undefined;
  const author: Principal = {
    userId: sub,
    userName: user?.name ?? view.deletedUserNames?.get(sub) ?? sub,
    roles: [],
    rules: rules ?? effectiveRules(user?.roles ?? [], view, null),
    via: "jwt",
    credentialId: cred,
    idleExpiresAt: null,
    expiresAt: timestamp(Number.POSITIVE_INFINITY),
    canUnseal: false,
  };
  const hasLostToken = isByToken && tokenNode === undefined;
  const keptBy = rules !== null ? "authority" : listed === undefined ? "credential" : "user";
  return { author, scope, tokenNode, keptBy, hasLostToken };
}

/** The author within the scope of the credential that has signed. */
export function signerOfKept({ author, scope }: Kept): Principal {
  return scope === null ? author : { ...author, rules: intersectRules(author.rules, scope) };
}

/** The rights that were withdrawn from a user in good order. Their formulas, which have no signature, go on with these. */
export function formerRulesOf(view: TrustView, userId: string): Rule[] {
  return (view.keptSignatures ?? [])
    .filter((list) => list.author === userId && list.credential === undefined && !mayBeStolen(list, view))
    .flatMap(({ rules }) => rules ?? []);
}

/** The rights of a user's formula: those that the user has, or had until they were withdrawn in good order. A thief's has none. */
export function lastingRulesOf(view: TrustView, userId: string, savedAtMs: number): Rule[] {
  if (wasUserStolen(view, userId, savedAtMs)) return [];
  const user = view.users.get(userId);
  const present = user?.disabled === false ? effectiveRules(user.roles, view, null) : [];
  return [...present, ...formerRulesOf(view, userId)];
}

/**
 * The ids of the lists that must not expire.
 *
 * @param signatures those of all records
 * @param needsFormerRules whether something without a signature acts with a user's rights
 */
export function listsInUse(
  { keptSignatures = [] }: TrustView,
  signatures: readonly string[],
  needsFormerRules: (userId: string) => boolean,
): string[] {
  if (keptSignatures.length === 0) return [];
  const inUse = new Set(signatures.map(hashOf));
  return keptSignatures
    .filter(
      ({ author, credential, hashes }) =>
        hashes.some((each) => inUse.has(each)) || (credential === undefined && needsFormerRules(author)),
    )
    .map(({ id }) => id);
}

/** Whether the list's user or credential has been reported as stolen, which may have happened on the other side of a partition. */
export function mayBeStolen(list: KeptList, view: TrustView): boolean {
  const { author: userId, credential: credentialId = "", issuedAt, tokenNode = "" } = list;
  const atMs = Date.parse(issuedAt);
  const revocation = view.revocations.get(tokenNode);
  return (
    wasUserStolen(view, userId, atMs) ||
    wasLoginStolen(view, { userId, credentialId, atMs }) ||
    view.oidcProviders.get(credentialId)?.stolen === true ||
    (revocation !== undefined && revocation.by !== tokenNode && revocation.retired === undefined)
  );
}

/** Covers only the signed text, because anybody can vary the encoding of the rest in search of a collision. */
export function hashOf(signature: string): string {
  const signedText = signature.split(".", 2).join(".");
  return hash("sha256", signedText, "buffer").subarray(0, HASH_BYTES).toString("base64url");
}

function indexOf(view: TrustView): ReadonlyMap<string, KeptList> {
  const known = indexes.get(view);
  if (known !== undefined) return known;
  // The last one wins: the authority's list, and of several the same on every node.
  const lists = (view.keptSignatures ?? [])
    .filter((list) => !mayBeStolen(list, view))
    .sort(
      (one, other) =>
        Number(other.rules === null) - Number(one.rules === null) || (one.id < other.id ? -1 : 1),
    );
  const index = new Map(lists.flatMap((list) => list.hashes.map((each) => [`${list.author} ${each}`, list])));
  indexes.set(view, index);
  return index;
}

/** Reads the list that 0.4.0 and earlier put into a credential. Disabling the user has voided it. */
function carriedOver(
  signature: string,
  { cred, node, provider, sub }: IntentClaims,
  view: TrustView,
): Pick<KeptList, "rules" | "scope" | "tokenNode"> | undefined {
  const carried = view.credentials.get(sub)?.carriedSignatures;
  if (carried === undefined || carried.userVersion < (view.users.get(sub)?.sessionsSince ?? 1))
    return undefined;
  if (!trustsNode(view, node, { offline: true })) return undefined;
  if (view.apiTokens.has(cred)) return undefined;
  if (provider !== undefined && view.oidcProviders.get(provider)?.revoked !== false) return undefined;
  return carried.hashes.includes(hashOf(signature)) ? { rules: null, scope: null } : undefined;
}
