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

/** What somebody is told whose login cannot sign. */
export interface UnableToSign {
  /** Who has logged in through the OpenID provider. */
  readonly openId: string;
  /** Who asks with a JWT or a client certificate. */
  readonly other: string;
}

const ELSEWHERE: UnableToSign = {
  openId:
    "A login through the OpenID provider only works on this node: log in with your password to make changes on other nodes",
  other:
    "Other nodes only accept logins and API tokens: use one of them, or send the request to that node directly",
};

/**
 * What a token that speaks for the acting user on other nodes can be made from: their session here, or their API token.
 *
 * @param credentials as presented with this very request
 * @param unable the message where there is no key to sign with
 * @throws MeshError PERMISSION_DENIED for what cannot be turned into one, UNAUTHENTICATED for what has ended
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
    // Only the API token itself can sign: the mesh knows its public half alone.
    const { token, seed } = findApiToken(credentials.bearer, view, nowMs);
    const key = privateKeyOfSeed(seed);
    const source: JwtSource = { via: "api-token", token, key: { sign: (bytes) => signWith(key, bytes) } };
    return found(source, Date.parse(token.expiresAt));
  }
  throw principal.via === "unix-group" ? needsLogin() : new MeshError("PERMISSION_DENIED", unable.other);
}

/** @throws MeshError PERMISSION_DENIED when the user's key has not signed, or not for now, that this node may */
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
