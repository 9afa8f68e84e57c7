import { MeshError, type Rule } from "@pi-controller/schema";
import {
  equalBytes,
  fromBase64Url,
  parseApiToken,
  publicKeyOfSeed,
  type TrustView,
} from "@pi-controller/trust";
import type { Principal } from "../caller.ts";
import { accessJwt, isStopPass, stopPass, stopPassScope } from "../tokens/access-jwt.ts";
import { type VerifiedJwt, verifyUserJwt } from "../tokens/user-jwt.ts";
import { type ApiToken, credentialState, principalOf, principalOfCredential } from "./principal.ts";

const API_TOKEN_PREFIX = "pic_";

/** Who shows a bearer token, and who that would be by what is known later; undefined when nobody. */
export interface Bearer {
  readonly principal: Principal;
  renewed(view: TrustView, nowMs: number): Principal | undefined;
}

/**
 * Finds who shows a bearer token (RFC 6750): an API token, or a JWT that some node or program of this mesh made.
 *
 * @throws MeshError UNAUTHENTICATED, saying why in general terms
 */
export async function findBearer(text: string, view: TrustView, nowMs: number): Promise<Bearer> {
  if (text.startsWith(API_TOKEN_PREFIX)) {
    const { id } = findApiToken(text, view, nowMs).token;
    const renewed = (later: TrustView, laterMs: number) =>
      principalOfCredential(later.apiTokens.get(id), later, laterMs);
    return { principal: renewed(view, nowMs) ?? refuse(), renewed };
  }
  const isPass = isStopPass(text);
  const jwt = await verifyUserJwt(isPass ? stopPass : accessJwt, text, view, nowMs);
  // Only sessions get one: an API token has a scope of its own.
  if (isPass && jwt.apiToken !== undefined) refuse();
  const renewed = (later: TrustView, laterMs: number) => {
    const principal = principalOfJwt(jwt, later, laterMs, isPass ? stopPassScope : jwt.apiToken?.scope);
    return isPass && principal !== undefined ? { ...principal, rulesOnly: true as const } : principal;
  };
  return { principal: renewed(view, nowMs) ?? refuse(), renewed };
}

/**
 * The API token that a text is: the one whose public key is that of the seed in it. Nothing slower is needed than
 * for a password: nobody guesses 256 bits.
 *
 * @throws MeshError UNAUTHENTICATED
 */
export function findApiToken(
  text: string,
  view: TrustView,
  nowMs: number,
): { readonly token: ApiToken; readonly seed: Uint8Array } {
  const secret = parseApiToken(text);
  const token = secret === undefined ? undefined : view.apiTokens.get(secret.id);
  const publicKey = token === undefined ? undefined : fromBase64Url(token.publicKey);
  if (secret === undefined || token === undefined || publicKey === undefined) refuse();
  if (!equalBytes(publicKeyOfSeed(secret.seed), publicKey)) refuse();
  const state = credentialState(token, view, nowMs);
  // Only the holder of the token itself is told more.
  if (state === "expired") throw new MeshError("UNAUTHENTICATED", "The API token has expired");
  if (state === "revoked") throw new MeshError("UNAUTHENTICATED", "The API token was revoked");
  return { token, seed: secret.seed };
}

/** The user that a verified token speaks for, by what is known later; undefined when it is no longer valid. */
export function principalOfJwt(
  jwt: Pick<VerifiedJwt, "userId" | "credentialId" | "apiToken" | "expiresAtMs" | "holds">,
  view: TrustView,
  nowMs: number,
  scope: readonly Rule[] | null = jwt.apiToken?.scope ?? null,
): Principal | undefined {
  const { userId, credentialId, expiresAtMs } = jwt;
  const user = view.users.get(userId);
  if (user === undefined || nowMs >= expiresAtMs || !jwt.holds(view, nowMs)) return undefined;
  return principalOf(user, view, { via: "jwt", credentialId, expiresAtMs, scope });
}

function refuse(): never {
  throw new MeshError("UNAUTHENTICATED", "The token is not valid");
}
