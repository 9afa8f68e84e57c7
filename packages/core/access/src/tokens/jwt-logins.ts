import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import { type StatementOf, type TrustView, tokenIdSchema, userIdSchema } from "@pi-controller/trust";
import type { JWTPayload } from "jose";
import * as z from "zod";
import { type ApiToken, credentialState } from "../authentication/principal.ts";
import { loginNonce, rolesInClaim, verifyIdToken } from "../oidc/id-token.ts";
import { secondFactorHolds } from "../second-factor/state.ts";
import { isLoggedOut, loginHolds } from "../sessions/session.ts";
import { INTENT_TYPE, invalidToken, verifyDelegation } from "./jws.ts";
import { hasProof } from "./login-key.ts";

const common = {
  sub: userIdSchema,
  iss: z.string(),
  iat: z.int(),
  exp: z.int(),
  jti: z.string().min(1).max(64),
  node: nodeIdSchema,
};
const session = { cred: z.string().max(64), logoutVersion: z.int().optional() };

/** The claims of a token that acts for a user, by the kind of login. An API token's key signs its own; `node` signs the others. */
export const claimsSchema = z.discriminatedUnion("via", [
  z.object({ ...common, via: z.literal("session"), ...session, del: z.string() }),
  z.object({ ...common, via: z.literal("api-token"), cred: tokenIdSchema }),
  z.object({ ...common, via: z.literal("client-certificate"), cred: sha256Schema }),
  z.object({
    ...common,
    via: z.literal("oidc"),
    ...session,
    provider: tokenIdSchema,
    idToken: z.string(),
    loginKey: z.string(),
    userVersion: z.int(),
    credentialVersion: z.int(),
  }),
]);
type Claims = z.infer<typeof claimsSchema>;
type ClaimsOf<Via extends Claims["via"]> = Extract<Claims, { via: Via }>;

/** A token whose outer signature has been verified. */
interface SignedToken {
  readonly type: string;
  /** The id of the key that signed it. */
  readonly kid: string | undefined;
  readonly payload: JWTPayload;
  /** See `UserJwtKind`. */
  readonly offline: boolean;
}

/** Whether a node's signatures count. Those of records outlast a node that has left in good order, but its logins end. */
export function trustsNode(
  view: TrustView,
  node: string,
  { offline }: Pick<SignedToken, "offline">,
): boolean {
  return view.members.has(node) || (offline && view.revocations.get(node)?.keepsSignatures === true);
}

/** The login behind a token. */
export interface VerifiedLogin {
  readonly userId: string;
  /** `<node>/<session id>`, the id of an API token, or a certificate's fingerprint. */
  readonly credentialId: string;
  /** Set for an API token, whose scope then applies too. */
  readonly apiToken?: ApiToken;
  /** Set for an OpenID login. `roles` are those that the provider confirmed, or null for all. */
  readonly oidc?: { readonly roles: readonly string[] | null };
  readonly endsAtMs: number;
  /** Whether the login is still valid in a later view. Signatures and expiry are not checked again. */
  holds(view: TrustView, nowMs: number): boolean;
}

/**
 * Verifies that a token's signer may act for its user. A node's signature alone never suffices.
 *
 * @throws MeshError UNAUTHENTICATED; errors of jose and zod for an invalid delegation
 */
export async function verifyLogin(
  claims: Claims,
  token: SignedToken,
  view: TrustView,
  nowMs: number,
): Promise<VerifiedLogin> {
  if (claims.via === "api-token") return ofApiToken(claims, token, view);
  if (token.kid !== claims.node) throw invalidToken("it was not signed by the node that it names");
  const user = view.users.get(claims.sub);
  if (user === undefined || user.disabled) throw invalidToken(USER_GONE);
  switch (claims.via) {
    case "session":
      return untilLogout(await ofSession(claims, token, user, view, nowMs), claims, token);
    case "client-certificate":
      return ofCertificate(claims, token, view, nowMs);
    case "oidc":
      return untilLogout(await ofOidc(claims, token, view, nowMs), claims, token);
  }
}

const NOT_LOGGED_IN = "its user has not logged in on the node that issued it";
const USER_CHANGED = "its user's account has changed, so they must log in again";
const USER_GONE = "its user is unknown or disabled";

/** Whether `verifyLogin` has refused a token because of a change to its user's account. */
export function isAccountChange(error: unknown): boolean {
  return error instanceof Error && [USER_CHANGED, USER_GONE].some((reason) => error.message.endsWith(reason));
}

/** Makes a session's token end with a logout. What the session has signed, such as a rule, stays valid. */
function untilLogout(
  login: VerifiedLogin,
  claims: ClaimsOf<"session" | "oidc">,
  { type }: SignedToken,
): VerifiedLogin {
  if (type === INTENT_TYPE) return login;
  const session = { id: claims.cred, userId: claims.sub, logoutVersion: claims.logoutVersion };
  return { ...login, holds: (view, nowMs) => !isLoggedOut(session, view) && login.holds(view, nowMs) };
}

async function ofSession(
  claims: ClaimsOf<"session">,
  { offline, type }: SignedToken,
  user: StatementOf<"user">,
  view: TrustView,
  nowMs: number,
): Promise<VerifiedLogin> {
  const delegation = await verifyDelegation(claims.del, user, view, nowMs);
  if (delegation.node !== claims.node) throw invalidToken(NOT_LOGGED_IN);
  const { userVersion, credentialVersion, secondFactorVersion } = delegation;
  const login = { userId: user.id, userVersion, credentialVersion, secondFactorVersion };
  // What a user has signed, such as their rules, stays valid when they turn on a second factor.
  const holdsIn = (each: TrustView) =>
    loginHolds(login, each) && (type === INTENT_TYPE || secondFactorHolds(login, each));
  if (!holdsIn(view)) throw invalidToken(USER_CHANGED);
  return {
    userId: user.id,
    credentialId: `${claims.node}/${claims.cred}`,
    endsAtMs: delegation.exp * 1_000,
    holds: (later) =>
      trustsNode(later, claims.node, { offline }) &&
      later.users.get(user.id)?.signingKey === user.signingKey &&
      holdsIn(later),
  };
}

function ofApiToken(claims: ClaimsOf<"api-token">, { kid }: SignedToken, view: TrustView): VerifiedLogin {
  const apiToken = view.apiTokens.get(claims.cred);
  if (apiToken === undefined || kid !== apiToken.id || claims.sub !== apiToken.user) {
    throw invalidToken("it was not signed by the API token that it names");
  }
  return {
    userId: apiToken.user,
    credentialId: apiToken.id,
    apiToken,
    endsAtMs: Date.parse(apiToken.expiresAt),
    holds: (later, laterMs) => {
      const token = later.apiTokens.get(apiToken.id);
      return token?.publicKey === apiToken.publicKey && credentialState(token, later, laterMs) === "valid";
    },
  };
}

function ofCertificate(
  { cred, node, sub }: ClaimsOf<"client-certificate">,
  { offline, payload, type }: SignedToken,
  view: TrustView,
  nowMs: number,
): VerifiedLogin {
  const certificate = view.clientCertificates.get(cred);
  if (certificate?.user !== sub || credentialState(certificate, view, nowMs) !== "valid") {
    throw invalidToken("its client certificate is unknown, expired or revoked");
  }
  const { expiresAt, loginKey } = certificate;
  if (loginKey === undefined || !hasProof(type, payload, loginKey)) throw invalidToken(NOT_LOGGED_IN);
  return {
    userId: sub,
    credentialId: cred,
    endsAtMs: Date.parse(expiresAt),
    holds: (later, laterMs) => {
      const current = later.clientCertificates.get(cred);
      return (
        trustsNode(later, node, { offline }) &&
        current !== undefined &&
        credentialState(current, later, laterMs) === "valid"
      );
    },
  };
}

async function ofOidc(
  claims: ClaimsOf<"oidc">,
  { offline, payload, type }: SignedToken,
  view: TrustView,
  nowMs: number,
): Promise<VerifiedLogin> {
  const { credentialVersion, loginKey, node, sub: userId, userVersion } = claims;
  const provider = view.oidcProviders.get(claims.provider);
  if (provider?.revoked !== false) throw invalidToken("its OpenID provider is unknown or revoked");
  if (!hasProof(type, payload, loginKey)) throw invalidToken(NOT_LOGGED_IN);
  const nonce = loginNonce(provider.id, node, loginKey);
  const idToken = await verifyIdToken(claims.idToken, { provider, nonce, offline });
  const isLinked = ({ users }: TrustView) => users.get(userId)?.oidcSubject === idToken.sub;
  if (!isLinked(view)) throw invalidToken("its user is not linked to that account at the OpenID provider");
  const endsAtMs = (idToken.iat + provider.loginSeconds) * 1_000;
  if (nowMs >= endsAtMs) throw invalidToken("its OpenID login has expired");
  const login = { userId, userVersion, credentialVersion, providerId: provider.id };
  if (!loginHolds(login, view)) throw invalidToken(USER_CHANGED);
  return {
    userId,
    credentialId: `${node}/${claims.cred}`,
    oidc: { roles: provider.roleClaim === null ? null : rolesInClaim(idToken[provider.roleClaim]) },
    endsAtMs,
    holds: (later) => trustsNode(later, node, { offline }) && isLinked(later) && loginHolds(login, later),
  };
}
