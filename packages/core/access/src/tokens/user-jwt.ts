import { randomBytes } from "node:crypto";
import { type Jwt, MeshError, nodeIdSchema } from "@pi-controller/schema";
import {
  fromBase64Url,
  publicKeyFromRaw,
  publicKeyOfNode,
  type SigningKey,
  type TrustView,
  tokenIdSchema,
  userIdSchema,
} from "@pi-controller/trust";
import { errors, type JWTHeaderParameters, type JWTPayload, jwtVerify } from "jose";
import * as z from "zod";
import { type ApiToken, credentialState } from "../authentication/principal.ts";
import { loginHolds } from "../sessions/session.ts";
import { JWS_ALGORITHM, signCompact, verifyDelegation } from "./jws.ts";

/** A kind of token. One kind is never accepted as another. */
export interface UserJwtKind {
  /** The `typ` header. */
  readonly type: string;
  /** The maximum lifetime. */
  readonly lifetimeMs: number;
}

/** How far the issuing node's clock may be behind this one's. */
const TOLERANCE_SECONDS = 60;
/** Above our longest token, which contains a delegation that is base64url-encoded twice. */
const MAX_LENGTH = 4_096;

const common = {
  sub: userIdSchema,
  iss: z.string(),
  iat: z.int(),
  exp: z.int(),
  jti: z.string().min(1).max(64),
};
const claimsSchema = z.discriminatedUnion("via", [
  /** Issued from a session, and signed by that session's node. */
  z.object({
    ...common,
    via: z.literal("session"),
    node: nodeIdSchema,
    cred: z.string().max(64),
    del: z.string(),
  }),
  /** Issued from an API token, and signed by its key. */
  z.object({ ...common, via: z.literal("api-token"), node: nodeIdSchema, cred: tokenIdSchema }),
]);
type Claims = z.infer<typeof claimsSchema>;

/** The contents of a verified token. */
export interface VerifiedJwt {
  /** All claims. Those specific to the token's kind are not validated yet. */
  readonly payload: JWTPayload;
  readonly userId: string;
  /** `<node>/<session id>`, or the id of the API token. */
  readonly credentialId: string;
  /** Set if an API token issued it. That token's scope then applies too. */
  readonly apiToken: ApiToken | undefined;
  /** By this peer's clock, including the tolerance. */
  readonly expiresAtMs: number;
  /** Whether the token is still valid in a later view. Signatures and expiry are not checked again. */
  holds(view: TrustView, nowMs: number): boolean;
}

/** The issuer of a token: a session on this node, or an API token. */
export type JwtSource =
  | {
      readonly via: "session";
      readonly userId: string;
      readonly sessionId: string;
      readonly delegation: string;
      readonly nodeKey: Pick<SigningKey, "sign">;
    }
  | { readonly via: "api-token"; readonly token: ApiToken; readonly key: Pick<SigningKey, "sign"> };

export interface JwtFacts {
  readonly meshId: string;
  /** The issuing node. */
  readonly node: string;
  readonly nowMs: number;
  /** When the session or API token expires. */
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
  const token =
    source.via === "session"
      ? signCompact(
          { typ, kid: node },
          { ...payload, sub: source.userId, cred: source.sessionId, del: source.delegation },
          source.nodeKey,
        )
      : signCompact(
          { typ, kid: source.token.id },
          { ...payload, sub: source.token.user, cred: source.token.id },
          source.key,
        );
  return { token, expiresAt: new Date(exp * 1_000).toISOString() };
}

/**
 * Verifies a user's token offline. A token issued in the future is accepted, because this peer's clock may be years behind.
 *
 * @throws MeshError UNAUTHENTICATED with a general reason
 */
export async function verifyUserJwt(
  { type, lifetimeMs }: UserJwtKind,
  text: string,
  view: TrustView,
  nowMs: number,
): Promise<VerifiedJwt> {
  if (text.length > MAX_LENGTH) throw refused("it is too long");
  try {
    const { payload, protectedHeader } = await jwtVerify(text, (header) => keyOf(header, view, nowMs), {
      algorithms: [JWS_ALGORITHM],
      typ: type,
      issuer: view.meshId,
      requiredClaims: ["sub", "iat", "exp", "jti", "node", "via", "cred"],
      currentDate: new Date(nowMs),
      clockTolerance: TOLERANCE_SECONDS,
    });
    const claims = claimsSchema.parse(payload);
    if (claims.exp - claims.iat > lifetimeMs / 1_000) throw refused("it is meant to live too long");
    const found =
      claims.via === "session"
        ? await ofSession(claims, protectedHeader.kid, view, nowMs)
        : ofApiToken(claims, protectedHeader.kid, view);
    return { ...found, payload };
  } catch (error) {
    throw error instanceof MeshError ? error : refused(reasonOf(error));
  }
}

/** Finds the key that the header names, which belongs to a member or an API token. */
function keyOf(header: JWTHeaderParameters, view: TrustView, nowMs: number) {
  const { kid = "" } = header;
  const token = view.apiTokens.get(kid);
  const raw = token === undefined ? undefined : fromBase64Url(token.publicKey, 32);
  if (token !== undefined && raw !== undefined && credentialState(token, view, nowMs) === "valid") {
    return publicKeyFromRaw(raw);
  }
  const key = view.members.has(kid) ? publicKeyOfNode(kid) : undefined;
  if (key === undefined) throw refused("no member and no valid API token has made it");
  return key;
}

async function ofSession(
  claims: Extract<Claims, { via: "session" }>,
  kid: string | undefined,
  view: TrustView,
  nowMs: number,
): Promise<Omit<VerifiedJwt, "payload">> {
  if (kid !== claims.node) throw refused("another node has signed it than it names");
  const user = view.users.get(claims.sub);
  if (user === undefined || user.disabled) throw refused("its user is not known, or disabled");
  const delegation = await verifyDelegation(claims.del, user, view, nowMs);
  if (delegation.node !== claims.node) throw refused("its user has not logged in on the node that made it");
  const { userVersion, credentialVersion } = delegation;
  const login = { userId: user.id, userVersion, credentialVersion };
  if (!loginHolds(login, view)) throw refused("its user has changed since, and has to log in again");
  return {
    userId: user.id,
    credentialId: `${claims.node}/${claims.cred}`,
    apiToken: undefined,
    expiresAtMs: Math.min(claims.exp + TOLERANCE_SECONDS, delegation.exp) * 1_000,
    holds: (later) =>
      later.members.has(claims.node) &&
      later.users.get(user.id)?.signingKey === user.signingKey &&
      loginHolds(login, later),
  };
}

function ofApiToken(
  claims: Extract<Claims, { via: "api-token" }>,
  kid: string | undefined,
  view: TrustView,
): Omit<VerifiedJwt, "payload"> {
  const apiToken = view.apiTokens.get(claims.cred);
  if (apiToken === undefined || kid !== apiToken.id || claims.sub !== apiToken.user) {
    throw refused("it names another API token than the one that signed it");
  }
  return {
    userId: apiToken.user,
    credentialId: apiToken.id,
    apiToken,
    expiresAtMs: Math.min((claims.exp + TOLERANCE_SECONDS) * 1_000, Date.parse(apiToken.expiresAt)),
    holds: (later, laterMs) => {
      const token = later.apiTokens.get(apiToken.id);
      return token?.publicKey === apiToken.publicKey && credentialState(token, later, laterMs) === "valid";
    },
  };
}

function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTExpired) return "it has expired";
  if (error instanceof errors.JWTClaimValidationFailed) return `its "${error.claim}" is not right`;
  if (error instanceof errors.JWSSignatureVerificationFailed) return "its signature is wrong";
  if (error instanceof errors.JOSEAlgNotAllowed) return "its algorithm is not allowed";
  return "it cannot be read";
}

/** Has no cause, because that would contain the token. */
function refused(reason: string): MeshError {
  return new MeshError("UNAUTHENTICATED", `The token is not valid: ${reason}`);
}
