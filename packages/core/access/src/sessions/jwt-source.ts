import { MeshError } from "@pi-controller/schema";
import { type NodeKey, privateKeyOfSeed, signWith, type Trust, type TrustView } from "@pi-controller/trust";
import { decodeJwt } from "jose/jwt/decode";
import { findApiToken } from "../authentication/bearer.ts";
import { credentialState, needsLogin } from "../authentication/principal.ts";
import type { Acting, PresentedCredentials, Principal } from "../caller.ts";
import { MAX_ID_TOKEN_LENGTH } from "../oidc/id-token.ts";
import { certificateLoginSeed, loginKeyOf } from "../tokens/login-key.ts";
import type { JwtFacts, JwtSource } from "../tokens/user-jwt.ts";
import { type Session, sessionExpired } from "./session.ts";
import type { SessionStore } from "./session-store.ts";

export interface JwtSourceComponents {
  readonly trust: Pick<Trust, "view" | "now">;
  readonly store: Pick<SessionStore, "get">;
  readonly nodeKey: Pick<NodeKey, "node" | "sign">;
}

interface Login {
  readonly source: JwtSource;
  readonly endsAtMs: number;
}

interface Here extends Omit<JwtSourceComponents, "trust"> {
  readonly view: TrustView;
  readonly nowMs: number;
}

const NOT_FORWARDED =
  "Other nodes only accept logins and API tokens: use one of them, or send the request to that node directly";

/**
 * Finds the login from which a JWT for the acting user can be signed.
 *
 * @param credentials as presented with this request
 * @param refusalOfJwt the message for a caller who presented a JWT, which has no signing key
 * @throws MeshError PERMISSION_DENIED for a login that is valid only on this node, UNAUTHENTICATED for one that has ended
 */
export function jwtSource(
  { principal }: Pick<Acting, "principal">,
  credentials: PresentedCredentials,
  { trust, store, nodeKey }: JwtSourceComponents,
  refusalOfJwt: string = NOT_FORWARDED,
): { readonly source: JwtSource; readonly facts: JwtFacts } {
  const { view } = trust;
  const nowMs = trust.now();
  const login = loginOf(principal, credentials, { view, nowMs, store, nodeKey });
  if (login === undefined) throw denied(refusalOfJwt);
  const { source, endsAtMs } = login;
  return { source, facts: { meshId: view.meshId, node: nodeKey.node, nowMs, endsAtMs } };
}

function loginOf(
  { credentialId, via }: Principal,
  { bearer, clientCertificateDer }: PresentedCredentials,
  here: Here,
): Login | undefined {
  switch (via) {
    case "session":
    case "oidc": {
      const session = here.store.get(credentialId);
      if (session === undefined) throw sessionExpired();
      return via === "oidc" ? ofOidc(session, here) : ofPassword(session, here);
    }
    case "api-token":
      return bearer === undefined ? undefined : ofApiToken(bearer, here);
    case "client-certificate":
      return clientCertificateDer && ofCertificate(credentialId, clientCertificateDer, here);
    case "jwt":
      return undefined;
    case "unix-group":
      throw needsLogin();
    case "tablet":
      throw denied("A wall tablet can only use its view");
    case "job":
      throw denied("A job cannot make changes that need a signature, because they would outlast its run");
  }
}

function ofPassword(
  { delegation, id: sessionId, logoutVersion = 0, userId }: Session,
  { nodeKey, nowMs }: Here,
): Login {
  if (delegation === null)
    throw denied("This session is damaged: log in again to make changes on other nodes");
  const endsAtMs = (decodeJwt(delegation).exp ?? 0) * 1_000;
  if (endsAtMs <= nowMs) {
    throw denied(
      "This node's clock was behind when you logged in: log in again to make changes on other nodes",
    );
  }
  return { source: { via: "session", userId, sessionId, logoutVersion, delegation, nodeKey }, endsAtMs };
}

/** Needs the API token itself, because the mesh knows only its public key. */
function ofApiToken(bearer: string, { view, nowMs }: Here): Login {
  const { token, seed } = findApiToken(bearer, view, nowMs);
  const key = privateKeyOfSeed(seed);
  return {
    source: { via: "api-token", token, key: { sign: (bytes) => signWith(key, bytes) } },
    endsAtMs: Date.parse(token.expiresAt),
  };
}

function ofCertificate(fingerprint: string, der: Uint8Array, { nodeKey, view, nowMs }: Here): Login {
  const certificate = view.clientCertificates.get(fingerprint);
  if (certificate === undefined || credentialState(certificate, view, nowMs) !== "valid") {
    throw new MeshError("UNAUTHENTICATED", "The client certificate has expired or was revoked");
  }
  if (certificate.loginKey === undefined) {
    throw denied(
      "An earlier version issued this client certificate, so it cannot sign or reach other nodes: ask an admin for a new one",
    );
  }
  const claims = { sub: certificate.user, cred: fingerprint };
  return {
    source: { via: "client-certificate", claims, loginSeed: certificateLoginSeed(der), nodeKey },
    endsAtMs: Date.parse(certificate.expiresAt),
  };
}

function ofOidc(session: Session, { nodeKey, view, nowMs }: Here): Login {
  const { credentialVersion, id, logoutVersion = 0, oidcGrant, providerId, userId, userVersion } = session;
  const provider = providerId === undefined ? undefined : view.oidcProviders.get(providerId);
  if (provider === undefined || oidcGrant === undefined) {
    throw denied(
      "This OpenID login only works on this node: log in again after an admin has run `pictl users oidc-providers trust` here, or log in with your password",
    );
  }
  const { idToken } = oidcGrant;
  if (idToken.length > MAX_ID_TOKEN_LENGTH) {
    throw denied(
      `This OpenID login only works on this node, because its ID token has more than ${MAX_ID_TOKEN_LENGTH} characters: have the provider send fewer claims`,
    );
  }
  const endsAtMs = ((decodeJwt(idToken).iat ?? 0) + provider.loginSeconds) * 1_000;
  if (endsAtMs <= nowMs) throw denied("This OpenID login is too old for other nodes: log in again");
  const loginSeed = Buffer.from(oidcGrant.loginSeed, "base64url");
  const proof = { provider: provider.id, idToken, loginKey: loginKeyOf(loginSeed) };
  const claims = { sub: userId, cred: id, userVersion, credentialVersion, logoutVersion, ...proof };
  return { source: { via: "oidc", claims, loginSeed, nodeKey }, endsAtMs };
}

function denied(message: string): MeshError {
  return new MeshError("PERMISSION_DENIED", message);
}
