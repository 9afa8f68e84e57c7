import { MeshError, type NodeId, type Rule } from "@pi-controller/schema";
import {
  equalBytes,
  fromBase64Url,
  parseApiToken,
  publicKeyOfSeed,
  type TrustView,
} from "@pi-controller/trust";
import { stopsOnlyScope } from "../authorize.ts";
import type { Principal } from "../caller.ts";
import { FAILOVER_SEPARATOR } from "../contract/index.ts";
import { accessJwt, isStopPass, stopPass } from "../tokens/access-jwt.ts";
import { type VerifiedJwt, verifyUserJwt } from "../tokens/user-jwt.ts";
import { type ApiToken, credentialState, principalOf, principalOfCredential } from "./principal.ts";

const API_TOKEN_PREFIX = "pic_";

/** The principal of a bearer token, and a way to evaluate it again against a later view. */
export interface Bearer {
  readonly principal: Principal;
  renewed(view: TrustView, nowMs: number): Principal | undefined;
}

/** Loads the code that verifies a failover pass, which the page has sent to `audience`. */
export type LoadFailover = () => Promise<{ verify(text: string, audience: NodeId): Promise<Bearer> }>;

/** Whether a token has the form of a failover pass with its proof. */
export function isFailoverToken(text: string): boolean {
  return text.includes(FAILOVER_SEPARATOR);
}

/**
 * Verifies a bearer token (RFC 6750): an API token, or a JWT issued by a node or program of this mesh.
 *
 * @throws MeshError UNAUTHENTICATED with a general reason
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
  // An API token gets none, because it has a scope of its own.
  if (isPass && jwt.apiToken !== undefined) refuse();
  const renewed = (later: TrustView, laterMs: number) => {
    const principal = principalOfJwt(jwt, later, laterMs, isPass ? stopsOnlyScope : jwt.apiToken?.scope);
    return isPass && principal !== undefined ? { ...principal, rulesOnly: true as const } : principal;
  };
  return { principal: renewed(view, nowMs) ?? refuse(), renewed };
}

/**
 * Finds an API token by the public key that its seed gives. Unlike a password it needs no slow hash, because 256 bits cannot be
 * guessed.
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
  // Only the token's holder gets this far, and may know the reason.
  if (state === "expired") throw new MeshError("UNAUTHENTICATED", "The API token has expired");
  if (state === "revoked") throw new MeshError("UNAUTHENTICATED", "The API token was revoked");
  return { token, seed: secret.seed };
}

/** Evaluates a verified JWT against a view. @returns undefined if it is no longer valid */
export function principalOfJwt(
  jwt: Pick<VerifiedJwt, "userId" | "credentialId" | "apiToken" | "oidc" | "expiresAtMs" | "holds">,
  view: TrustView,
  nowMs: number,
  scope: readonly Rule[] | null = jwt.apiToken?.scope ?? null,
): Principal | undefined {
  const { userId, credentialId, expiresAtMs, oidc } = jwt;
  const user = view.users.get(userId);
  if (user === undefined || nowMs >= expiresAtMs || !jwt.holds(view, nowMs)) return undefined;
  const facts = { via: "jwt", credentialId, expiresAtMs, scope } as const;
  if (oidc === undefined) return principalOf(user, view, facts);
  return { ...principalOf(user, view, { ...facts, onlyRoles: oidc.roles }), canUnseal: false };
}

function refuse(): never {
  throw new MeshError("UNAUTHENTICATED", "The token is not valid");
}
