import { randomBytes } from "node:crypto";
import { type Jwt, MeshError } from "@pi-controller/schema";
import {
  fromBase64Url,
  publicKeyFromRaw,
  publicKeyOfNode,
  type SigningKey,
  type TrustView,
} from "@pi-controller/trust";
import type { JWTHeaderParameters, JWTPayload } from "jose";
import * as errors from "jose/errors";
import { jwtVerify } from "jose/jwt/verify";
import { type ApiToken, credentialState } from "../authentication/principal.ts";
import { invalidToken, JWS_ALGORITHM, signCompact } from "./jws.ts";
import { claimsSchema, trustsNode, type VerifiedLogin, verifyLogin } from "./jwt-logins.ts";
import { withProof } from "./login-key.ts";

/** A kind of token. One kind is never accepted as another. */
export interface UserJwtKind {
  /** The `typ` header. */
  readonly type: string;
  /** The maximum lifetime. */
  readonly lifetimeMs: number;
  /** It is verified from statements alone, so that all nodes agree on it, at any time. */
  readonly offline?: true;
}

/** How far the issuing node's clock may be behind this one's. */
const TOLERANCE_SECONDS = 60;
/** Above our longest token, which contains an ID token that is base64url-encoded twice. */
const MAX_LENGTH = 4_096;

/** The contents of a verified token. */
export interface VerifiedJwt extends VerifiedLogin {
  /** All claims. Those specific to the token's kind are not validated yet. */
  readonly payload: JWTPayload;
  /** The end of the token or its login, by this peer's clock and including the tolerance. */
  readonly expiresAtMs: number;
}

type Key = Pick<SigningKey, "sign">;

/** The login from which a token is issued. */
export type JwtSource =
  | {
      readonly via: "session";
      readonly userId: string;
      readonly sessionId: string;
      readonly logoutVersion?: number;
      readonly delegation: string;
      readonly nodeKey: Key;
    }
  | { readonly via: "api-token"; readonly token: ApiToken; readonly key: Key }
  | {
      readonly via: "client-certificate" | "oidc";
      /** The claims that identify the login. */
      readonly claims: { readonly sub: string; readonly cred: string } & Readonly<
        Record<string, string | number>
      >;
      readonly loginSeed: Uint8Array;
      readonly nodeKey: Key;
    };

export interface JwtFacts {
  readonly meshId: string;
  /** The issuing node. */
  readonly node: string;
  readonly nowMs: number;
  /** When the login expires. */
  readonly endsAtMs: number;
}

/** Signs a token that acts for a user. @param claims those specific to its kind */
export function makeUserJwt(
  { type: typ, lifetimeMs }: UserJwtKind,
  source: JwtSource,
  { meshId, node, nowMs, endsAtMs }: JwtFacts,
  claims: Readonly<Record<string, string>> = {},
): Jwt {
  const exp = Math.floor(Math.min(nowMs + lifetimeMs, endsAtMs) / 1_000);
  const payload = {
    ...claims,
    iss: meshId,
    iat: Math.floor(nowMs / 1_000),
    exp,
    jti: randomBytes(12).toString("base64url"),
    node,
    via: source.via,
  };
  return { token: signAs(source, typ, payload), expiresAt: new Date(exp * 1_000).toISOString() };
}

function signAs(source: JwtSource, typ: string, payload: { readonly node: string }): string {
  const header = { typ, kid: payload.node };
  switch (source.via) {
    case "session": {
      const { delegation, logoutVersion, sessionId, userId } = source;
      const login = { sub: userId, cred: sessionId, del: delegation, logoutVersion };
      return signCompact(header, { ...payload, ...login }, source.nodeKey);
    }
    case "api-token": {
      const { id, user } = source.token;
      return signCompact({ typ, kid: id }, { ...payload, sub: user, cred: id }, source.key);
    }
    case "client-certificate":
    case "oidc":
      return signCompact(
        header,
        withProof(typ, { ...payload, ...source.claims }, source.loginSeed),
        source.nodeKey,
      );
  }
}

/**
 * Verifies a user's token. A token issued in the future is accepted, because this peer's clock may be years behind.
 *
 * @throws MeshError UNAUTHENTICATED with a general reason
 */
export async function verifyUserJwt(
  { type, lifetimeMs, offline }: UserJwtKind,
  text: string,
  view: TrustView,
  nowMs: number,
): Promise<VerifiedJwt> {
  if (text.length > MAX_LENGTH) throw invalidToken("it is too long");
  try {
    const { payload, protectedHeader } = await jwtVerify(
      text,
      (header) => keyOf(header, view, nowMs, offline === true),
      {
        algorithms: [JWS_ALGORITHM],
        typ: type,
        issuer: view.meshId,
        requiredClaims: ["sub", "iat", "exp", "jti", "node", "via", "cred"],
        currentDate: new Date(nowMs),
        clockTolerance: TOLERANCE_SECONDS,
      },
    );
    const claims = claimsSchema.parse(payload);
    if (claims.exp - claims.iat > lifetimeMs / 1_000) throw invalidToken("its lifetime is too long");
    const token = { type, kid: protectedHeader.kid, payload, offline: offline === true };
    const login = await verifyLogin(claims, token, view, nowMs);
    const expiresAtMs = Math.min((claims.exp + TOLERANCE_SECONDS) * 1_000, login.endsAtMs);
    return { ...login, payload, expiresAtMs };
  } catch (error) {
    throw error instanceof MeshError ? error : invalidToken(reasonOf(error));
  }
}

/** Finds the key that the header names, which belongs to a member or an API token. */
function keyOf(header: JWTHeaderParameters, view: TrustView, nowMs: number, offline: boolean) {
  const { kid = "" } = header;
  const token = view.apiTokens.get(kid);
  const raw = token === undefined ? undefined : fromBase64Url(token.publicKey, 32);
  const state = token && credentialState(token, view, nowMs);
  if (raw !== undefined && state === "valid") return publicKeyFromRaw(raw);
  if (state === "expired") throw invalidToken("its API token has expired");
  const key = trustsNode(view, kid, { offline }) ? publicKeyOfNode(kid) : undefined;
  if (key === undefined) throw invalidToken("it was not issued by a member or a valid API token");
  return key;
}

function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTExpired) return "it has expired";
  if (error instanceof errors.JWTClaimValidationFailed) return `its "${error.claim}" claim is invalid`;
  if (error instanceof errors.JWSSignatureVerificationFailed) return "its signature is invalid";
  if (error instanceof errors.JOSEAlgNotAllowed) return "its algorithm is not allowed";
  return "it cannot be read";
}
