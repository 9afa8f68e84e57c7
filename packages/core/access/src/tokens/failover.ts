import { createPublicKey, type KeyObject } from "node:crypto";
import { MeshError, type NodeId, type Rule } from "@pi-controller/schema";
import { fromBase64Url, type TrustView, toBase64Url } from "@pi-controller/trust";
import { jwtVerify } from "jose/jwt/verify";
import { type Bearer, principalOfJwt } from "../authentication/bearer.ts";
import type { Acting, PresentedCredentials } from "../caller.ts";
import {
  FAILOVER_ENDED_FIELD,
  FAILOVER_PROOF_TYPE,
  FAILOVER_SEPARATOR,
  type FailoverPass,
} from "../contract/index.ts";
import { lacksRequiredFactor } from "../second-factor/state.ts";
import { type JwtSourceComponents, jwtSource } from "../sessions/jwt-source.ts";
import { sessionExpired } from "../sessions/session.ts";
import { invalidToken } from "./jws.ts";
import { isAccountChange } from "./jwt-logins.ts";
import { makeUserJwt, type UserJwtKind, type VerifiedJwt, verifyUserJwt } from "./user-jwt.ts";

/** Port: the sessions whose passes are valid. Each node publishes its own, and withdraws them when they end. */
export interface FailoverSessions {
  /** Publishes a session of this node. @throws MeshError if that cannot be stored */
  add(sessionId: string): Promise<void>;
  has(node: NodeId, sessionId: string): boolean;
}

export interface FailoverComponents extends JwtSourceComponents {
  readonly published: FailoverSessions;
}

const failoverPass: UserJwtKind = { type: "pi-failover+jwt", lifetimeMs: 30 * 86_400_000 };

/** What the tiles, the emergency stop and the overview need. Listing clusters asks their servers, which takes `get`. */
const SCOPE: readonly Rule[] = [
  { verbs: ["list"], resources: ["devices"] },
  { verbs: ["update"], resources: ["device-controls"] },
  { verbs: ["create"], resources: ["gpio-stops"] },
  { verbs: ["list"], resources: ["clusters", "gpio", "nodes", "operations"] },
  { verbs: ["get"], resources: ["clusters", "topology"] },
];

/** How far a proof's time may be from this node's, in either direction. The page can only estimate the mesh's time. */
const PROOF_TOLERANCE_SECONDS = 180;
const COORDINATE_BYTES = 32;
const UNCOMPRESSED_POINT = 4;

/**
 * Lets a page show the mesh and operate devices through other nodes while its own is down. A pass names a key that cannot be exported from the
 * browser, and counts only together with a fresh proof that this key has signed for one node.
 */
export class FailoverPasses {
  readonly #components: FailoverComponents;

  constructor(components: FailoverComponents) {
    this.#components = components;
  }

  /**
   * Signs a pass that lasts as long as the caller's session would if it were not used again.
   *
   * @param publicKey an uncompressed P-256 point, in base64url
   * @throws MeshError INVALID_ARGUMENT for an invalid key; PERMISSION_DENIED without a session, or as `jwtSource`
   */
  async issue(publicKey: string, acting: Acting, credentials: PresentedCredentials): Promise<FailoverPass> {
    const { published, store } = this.#components;
    const { credentialId, idleExpiresAt } = acting.principal;
    if (idleExpiresAt === null) {
      throw new MeshError("PERMISSION_DENIED", "Only the session of a browser can get a failover pass");
    }
    if (parseKey(publicKey) === undefined) {
      const fields = [{ field: "publicKey", message: "must be an uncompressed P-256 point" }];
      throw new MeshError("INVALID_ARGUMENT", "The public key is not valid", { fields });
    }
    const { source, facts } = jwtSource(acting, credentials, this.#components);
    await published.add(credentialId);
    const session = store.get(credentialId);
    if (session === undefined) throw sessionExpired();
    const endsAtMs = Math.min(facts.endsAtMs, Date.parse(idleExpiresAt));
    const pass = makeUserJwt(failoverPass, source, { ...facts, endsAtMs }, { key: publicKey });
    return { ...pass, remembered: session.remembered === true };
  }

  /**
   * Verifies a pass with its proof.
   *
   * @param audience the node that the page has sent them to
   * @throws MeshError UNAUTHENTICATED, with the field `session` if that has ended
   */
  async verify(text: string, audience: NodeId): Promise<Bearer> {
    const { trust } = this.#components;
    const [passText = "", proof = ""] = text.split(FAILOVER_SEPARATOR);
    const pass = await verifyUserJwt(failoverPass, passText, trust.view, trust.now()).catch(
      (error: unknown) => {
        throw isAccountChange(error) ? sessionEnded() : error;
      },
    );
    const provenUntilMs = await verifyProof(proof, String(pass.payload["key"]), audience, trust.now());
    const proven = { ...pass, expiresAtMs: Math.min(pass.expiresAtMs, provenUntilMs) };
    const renewed: Bearer["renewed"] = (view, nowMs) => {
      const principal = this.#sessionHolds(pass, view)
        ? principalOfJwt(proven, view, nowMs, SCOPE)
        : undefined;
      return principal && { ...principal, rulesOnly: true };
    };
    const principal = renewed(trust.view, trust.now());
    if (principal === undefined) throw sessionEnded();
    return { principal, renewed };
  }

  /** Whether the pass's session is still open, and is not restricted for lack of a second factor. */
  #sessionHolds({ credentialId, oidc, userId }: VerifiedJwt, view: TrustView): boolean {
    const [node = "", sessionId] = credentialId.split("/");
    const user = view.users.get(userId);
    // An API token can sign a pass for itself, but has no session.
    if (sessionId === undefined || user === undefined) return false;
    if (oidc === undefined && lacksRequiredFactor(user, view)) return false;
    return this.#components.published.has(node, sessionId);
  }
}

function sessionEnded(): MeshError {
  const { code, message } = invalidToken("its session has ended");
  return new MeshError(code, message, { fields: [{ field: FAILOVER_ENDED_FIELD, message: "has ended" }] });
}

/** @returns when the proof expires, in ms since 1970 */
async function verifyProof(
  proof: string,
  publicKey: string,
  audience: NodeId,
  nowMs: number,
): Promise<number> {
  const key = parseKey(publicKey);
  const options = { algorithms: ["ES256"], typ: FAILOVER_PROOF_TYPE, audience };
  const verified = key && (await jwtVerify(proof, key, options).catch(() => undefined));
  const signedAt = verified?.payload.iat;
  if (signedAt === undefined) throw invalidToken("its proof is missing, wrong, or meant for another node");
  if (Math.abs(nowMs / 1_000 - signedAt) >= PROOF_TOLERANCE_SECONDS)
    throw invalidToken("its proof has expired");
  return (signedAt + PROOF_TOLERANCE_SECONDS) * 1_000;
}

/** @param text an uncompressed P-256 point, in base64url */
export function parseKey(text: string): KeyObject | undefined {
  const point = fromBase64Url(text, 1 + 2 * COORDINATE_BYTES);
  if (point?.[0] !== UNCOMPRESSED_POINT) return undefined;
  const x = toBase64Url(point.subarray(1, 1 + COORDINATE_BYTES));
  const y = toBase64Url(point.subarray(1 + COORDINATE_BYTES));
  try {
    return createPublicKey({ format: "jwk", key: { kty: "EC", crv: "P-256", x, y } });
  } catch {
    // The point is not on the curve.
    return undefined;
  }
}
