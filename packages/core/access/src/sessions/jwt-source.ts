import { MeshError } from "@pi-controller/schema";
import { type NodeKey, privateKeyOfSeed, signWith, type Trust } from "@pi-controller/trust";
import { decodeJwt } from "jose";
import { findApiToken } from "../authentication/bearer.ts";
import { needsLogin } from "../authentication/principal.ts";
import type { Acting, PresentedCredentials } from "../caller.ts";
import type { JwtFacts, JwtSource } from "../tokens/user-jwt.ts";
import { type Session, sessionExpired } from "./session.ts";
import type { SessionStore } from "./session-store.ts";

export interface JwtSourceComponents {
  readonly trust: Pick<Trust, "view" | "now">;
  readonly store: Pick<SessionStore, "get">;
  readonly nodeKey: Pick<NodeKey, "node" | "sign">;
}

interface Found {
  readonly source: JwtSource;
  readonly facts: JwtFacts;
}

/** Error messages for credentials that cannot sign. */
export interface UnableToSign {
  /** For a login through the OpenID provider. */
  readonly openId: string;
  /** For a JWT or a client certificate. */
  readonly other: string;
}

const ELSEWHERE: UnableToSign = {
  openId:
    "A login through the OpenID provider only works on this node: log in with your password to make changes on other nodes",
  other:
    "Other nodes only accept logins and API tokens: use one of them, or send the request to that node directly",
};

/**
 * Finds the session or API token from which a JWT for the acting user can be signed.
 *
 * @param credentials as presented with this request
 * @param unable the messages for credentials that have no signing key
 * @throws MeshError PERMISSION_DENIED for such credentials, UNAUTHENTICATED for expired ones
 */
export function jwtSource(
  { principal }: Pick<Acting, "principal">,
  credentials: PresentedCredentials,
  { trust, store, nodeKey }: JwtSourceComponents,
  unable: UnableToSign = ELSEWHERE,
): Found {
  const { view } = trust;
  const nowMs = trust.now();
  const found = (source: JwtSource, endsAtMs: number): Found => ({
    source,
    facts: { meshId: view.meshId, node: nodeKey.node, nowMs, endsAtMs },
  });
  if (principal.via === "session" || principal.via === "oidc") {
    const session = store.get(principal.credentialId);
    if (session === undefined) throw sessionExpired();
    const { delegation, endsAtMs } = delegationOf(session, nowMs, unable);
    const { userId, id: sessionId } = session;
    return found({ via: "session", userId, sessionId, delegation, nodeKey }, endsAtMs);
  }
  if (principal.via === "api-token" && credentials.bearer !== undefined) {
    // Signing needs the API token itself, because the mesh knows only its public key.
    const { token, seed } = findApiToken(credentials.bearer, view, nowMs);
    const key = privateKeyOfSeed(seed);
    const source: JwtSource = { via: "api-token", token, key: { sign: (bytes) => signWith(key, bytes) } };
    return found(source, Date.parse(token.expiresAt));
  }
  throw principal.via === "unix-group" ? needsLogin() : new MeshError("PERMISSION_DENIED", unable.other);
}

/** @throws MeshError PERMISSION_DENIED if the session has no current delegation to this node */
function delegationOf({ delegation }: Session, nowMs: number, unable: UnableToSign) {
  if (delegation === null) throw new MeshError("PERMISSION_DENIED", unable.openId);
  const endsAtMs = (decodeJwt(delegation).exp ?? 0) * 1_000;
  if (endsAtMs <= nowMs) {
    throw new MeshError(
      "PERMISSION_DENIED",
      "The clock of this node was slow when you logged in: log in again to make changes on other nodes",
    );
  }
  return { delegation, endsAtMs };
}
