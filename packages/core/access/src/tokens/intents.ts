import { type Jwt, MeshError, sha256Schema } from "@pi-controller/schema";
import type { Envelope, NodeKey, StatementOf, TrustView, UserKey } from "@pi-controller/trust";
import { decodeJwt } from "jose";
import { principalOfJwt } from "../authentication/bearer.ts";
import type { Acting, PresentedCredentials, Principal } from "../caller.ts";
import { type JwtSourceComponents, jwtSource, type UnableToSign } from "../sessions/jwt-source.ts";
import { INTENT_TYPE, signDelegation } from "./jws.ts";
import {
  type JwtFacts,
  type JwtSource,
  makeUserJwt,
  type UserJwtKind,
  type VerifiedJwt,
  verifyUserJwt,
} from "./user-jwt.ts";

const INTENT_LIFETIME_MS = 7 * 86_400_000;
const intent: UserJwtKind = { type: INTENT_TYPE, lifetimeMs: INTENT_LIFETIME_MS };

/**
 * Signs that a user wants one thing done later, when they may not be there: as a JWT does, but good for nothing else
 * than what has this digest, and no bearer token.
 */
function makeIntent(digest: string, validForMs: number, source: JwtSource, facts: JwtFacts): Jwt {
  const lifetimeMs = Math.min(validForMs, intent.lifetimeMs);
  return makeUserJwt({ ...intent, lifetimeMs }, source, facts, { digest });
}

/**
 * Verifies whose intent a digest is, by what is known now.
 *
 * @throws as `verifyUserJwt`, and MeshError UNAUTHENTICATED when it is of another digest
 */
export async function verifyIntent(
  text: string,
  digest: string,
  view: TrustView,
  nowMs: number,
): Promise<VerifiedJwt> {
  const verified = await verifyUserJwt(intent, text, view, nowMs);
  const signed = sha256Schema.safeParse(verified.payload["digest"]);
  if (signed.success && signed.data === digest) return verified;
  throw new MeshError("UNAUTHENTICATED", "The signature is not valid: it is of something else");
}

const LOG_IN = "log in with your password, on the page of any node, or use an API token";
const UNABLE: UnableToSign = {
  openId: `This has to be signed, which a login through the OpenID provider cannot do: ${LOG_IN}`,
  other: `This has to be signed, which JWTs and client certificates cannot do: ${LOG_IN}`,
};

/**
 * What users want done later, on a node that is out of reach now. An intent outlives the session that it was signed
 * in, as sessions are known to their own node alone; it does not outlive the user, their rights, their password, the API
 * token that it was made from, nor the membership of the node that made it.
 */
export class Intents {
  readonly #components: JwtSourceComponents;

  constructor(components: JwtSourceComponents) {
    this.#components = components;
  }

  /**
   * @param credentials as presented with this very request
   * @param digest SHA-256 of what is to be done, hexadecimal
   * @param validForMs 7 days at most
   * @throws MeshError PERMISSION_DENIED as `Evidence.of`, FAILED_PRECONDITION when the login or token ends before
   */
  async sign(
    acting: Pick<Acting, "principal">,
    credentials: PresentedCredentials,
    digest: string,
    validForMs: number,
  ): Promise<string> {
    if (!sha256Schema.safeParse(digest).success) {
      throw new MeshError("INVALID_ARGUMENT", "Expected a SHA-256 to sign, 64 hexadecimal digits");
    }
    if (!(validForMs > 0 && validForMs <= INTENT_LIFETIME_MS)) {
      throw new MeshError("INVALID_ARGUMENT", "The value must be applied within 7 days");
    }
    const { source, facts } = jwtSource(acting, credentials, this.#components, UNABLE);
    if (facts.nowMs + validForMs > facts.endsAtMs) {
      const end = new Date(facts.endsAtMs).toISOString();
      throw new MeshError("FAILED_PRECONDITION", `Your login or token expires earlier, at ${end}`);
    }
    return makeIntent(digest, validForMs, source, facts).token;
  }

  /**
   * @returns who signed, with what they may do now. @throws MeshError UNAUTHENTICATED when the signer may no longer
   *   speak, or has signed something else
   */
  async verify(text: string, digest: string): Promise<Principal> {
    const { trust } = this.#components;
    return signerOf(text, digest, trust.view, trust.now());
  }

  /**
   * As `verify`, for what is to stand for years: it does not matter that the signature was meant for a shorter time, or
   * that login and API token have ended since; whatever else takes its worth from a signature does so here.
   */
  async verifyLasting(text: string, digest: string): Promise<Principal> {
    // Read before it is verified; what is verified then is the same text.
    return signerOf(text, digest, this.#components.trust.view, madeAtMs(text));
  }

  /**
   * As `verifyLasting`, also by an API token that was revoked since. A thief of the token could have dated it
   * back, so this alone proves nothing.
   */
  async verifyFormer(text: string, digest: string): Promise<Principal> {
    const { view } = this.#components.trust;
    const apiTokens = new Map([...view.apiTokens].map(([id, token]) => [id, { ...token, revoked: false }]));
    return signerOf(text, digest, { ...view, apiTokens }, madeAtMs(text));
  }
}

async function signerOf(text: string, digest: string, view: TrustView, nowMs: number): Promise<Principal> {
  const principal = principalOfJwt(await verifyIntent(text, digest, view, nowMs), view, nowMs);
  if (principal !== undefined) return principal;
  throw new MeshError("UNAUTHENTICATED", "The signature is not valid: nobody stands behind it any more");
}

/** @throws MeshError UNAUTHENTICATED */
function madeAtMs(text: string): number {
  try {
    return (decodeJwt(text).iat ?? 0) * 1_000;
  } catch (error) {
    throw new MeshError("UNAUTHENTICATED", "The signature cannot be read", { cause: error });
  }
}

/** Judged as of the time at which it was made. */
const SIGNED_FOR_MS = 1_000;

export interface FirstIntentsComponents {
  readonly meshId: string;
  /** Who signs. */
  readonly admin: UserKey;
  /** The mesh as it is founded: it has the credential of the admin. */
  readonly envelopes: readonly Envelope[];
  readonly nodeKey: NodeKey;
  readonly nowMs: number;
}

/**
 * What an admin wants all nodes to go by, in the moment in which they found a mesh: there is no session yet that could sign
 * it later. @returns signs a digest as `Intents.sign`
 */
export function firstIntents(components: FirstIntentsComponents): (digest: string) => string {
  const { admin, envelopes, meshId, nodeKey, nowMs } = components;
  const { id: userId, version: userVersion } = admin.user;
  const credential = envelopes
    .map(({ statement }) => JSON.parse(statement) as StatementOf<"credential">)
    .find(({ kind, user }) => kind === "credential" && user === userId);
  const endsAtMs = nowMs + 60_000;
  const versions = { userVersion, credentialVersion: credential?.version ?? 1 };
  const exp = Math.floor(endsAtMs / 1_000);
  const delegation = signDelegation(
    { sub: userId, iss: meshId, node: nodeKey.node, ...versions, exp },
    admin,
  );
  const source = { via: "session", userId, sessionId: "founding", delegation, nodeKey } as const;
  return (digest) =>
    makeIntent(digest, SIGNED_FOR_MS, source, { meshId, node: nodeKey.node, nowMs, endsAtMs }).token;
}
