import type { RecalledIntent } from "@pi-controller/procedures";
import { type Jwt, MeshError, type SignatureProblem, sha256Schema } from "@pi-controller/schema";
import {
  type Envelope,
  type NodeKey,
  type StatementOf,
  type TrustView,
  type UserKey,
  wasNodeStolen,
  wasUserStolen,
} from "@pi-controller/trust";
import { principalOfJwt } from "../authentication/bearer.ts";
import { principalOf } from "../authentication/principal.ts";
import { holdsRole } from "../authorize.ts";
import type { Acting, PresentedCredentials, Principal } from "../caller.ts";
import { type JwtSourceComponents, jwtSource } from "../sessions/jwt-source.ts";
import { loginHolds } from "../sessions/session.ts";
import { dependsOnPassword, type IntentClaims, readClaims, readLoginVersions } from "./intent-claims.ts";
import { INTENT_TYPE, signDelegation } from "./jws.ts";
import { trustsNode } from "./jwt-logins.ts";
import { findKept, type Kept, signerOfKept } from "./kept-signatures.ts";
import {
  type JwtFacts,
  type JwtSource,
  makeUserJwt,
  type UserJwtKind,
  type VerifiedJwt,
  verifyUserJwt,
} from "./user-jwt.ts";

const INTENT_LIFETIME_MS = 7 * 86_400_000;
const intent: UserJwtKind = { type: INTENT_TYPE, lifetimeMs: INTENT_LIFETIME_MS, offline: true };

/**
 * Signs a user's consent to one action that will run later, in their absence. It is a JWT that is bound to the action's digest,
 * and not a bearer token.
 */
function makeIntent(digest: string, validForMs: number, source: JwtSource, facts: JwtFacts): Jwt {
  const lifetimeMs = Math.min(validForMs, intent.lifetimeMs);
  return makeUserJwt({ ...intent, lifetimeMs }, source, facts, { digest });
}

/**
 * Verifies an intent against the current view.
 *
 * @throws as `verifyUserJwt`, and MeshError UNAUTHENTICATED if it is for another digest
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
  throw new MeshError("UNAUTHENTICATED", "The signature is not valid: it does not match the content");
}

const JWT_CANNOT_SIGN =
  "This request must be signed, which is not possible with a JWT: log in with your password, or use an API token";

/** The result of `Intents.examine`. `signer` is also set for an authentic signature whose credential was revoked. */
export type Examination =
  | { readonly signer: Principal; readonly problem: "credential-revoked" | undefined }
  | { readonly signer: undefined; readonly problem: SignatureProblem };

/**
 * Signed requests that run later, for example on a node that is unreachable now. An intent outlives its session, which only one
 * node knows. It ends with its user, their rights, a revocation of the API token, certificate or OpenID provider behind it, or the
 * theft of the node that signed it. It also ends with the password. One that signs a lasting record outlives all of that
 * except a theft; see `withdrawal.ts`.
 */
export class Intents {
  readonly #components: JwtSourceComponents;

  constructor(components: JwtSourceComponents) {
    this.#components = components;
  }

  /**
   * @param credentials as presented with this request
   * @param digest SHA-256 of the action, hexadecimal
   * @param validForMs at most 7 days
   * @throws MeshError PERMISSION_DENIED as `Evidence.of`; FAILED_PRECONDITION if the login or token expires sooner
   */
  async sign(
    acting: Pick<Acting, "principal">,
    credentials: PresentedCredentials,
    digest: string,
    validForMs: number,
  ): Promise<string> {
    if (!sha256Schema.safeParse(digest).success) {
      throw new MeshError("INVALID_ARGUMENT", "Expected a SHA-256 digest of 64 hexadecimal digits");
    }
    if (!(validForMs > 0 && validForMs <= INTENT_LIFETIME_MS)) {
      throw new MeshError("INVALID_ARGUMENT", "The value must be applied within 7 days");
    }
    const { source, facts } = jwtSource(acting, credentials, this.#components, JWT_CANNOT_SIGN);
    if (facts.nowMs + validForMs > facts.endsAtMs) {
      const end = new Date(facts.endsAtMs).toISOString();
      throw new MeshError("FAILED_PRECONDITION", `Your login or token expires too soon, at ${end}`);
    }
    const { token } = makeIntent(digest, validForMs, source, facts);
    if (source.via === "oidc") await this.#requireVerifiable(token, digest);
    return token;
  }

  /** After a provider has changed its keys, other nodes would ignore the signature, and nobody would tell the user. */
  async #requireVerifiable(token: string, digest: string): Promise<void> {
    try {
      await this.verify(token, digest);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      throw new MeshError("PERMISSION_DENIED", `This OpenID login cannot sign. ${error.message}`);
    }
  }

  /**
   * @returns the signer, with their current rights
   * @throws MeshError UNAUTHENTICATED if the signer is no longer trusted, or signed another digest
   */
  async verify(text: string, digest: string): Promise<Principal> {
    const { trust } = this.#components;
    return signerOf(text, digest, beforeLogout(readClaims(text), trust.view), trust.now());
  }

  /**
   * Like `verify`, for settings that last for years: it accepts an expired signature, and one whose login or API token has
   * ended, and one that a withdrawal of access has kept. All other checks apply.
   */
  async verifyLasting(text: string, digest: string): Promise<Principal> {
    return lastingSignerOf(text, digest, this.#components.trust.view);
  }

  /** Like `verifyLasting`, but says what is wrong instead of throwing. */
  async examine(text: string, digest: string): Promise<Examination> {
    const { view } = this.#components.trust;
    const signerIn = (each: TrustView) => lastingSignerOf(text, digest, each).catch(() => undefined);
    const signer = await signerIn(view);
    if (signer !== undefined) return { signer, problem: undefined };
    const former = await signerIn({
      ...view,
      apiTokens: unrevoked(view.apiTokens),
      clientCertificates: unrevoked(view.clientCertificates),
      oidcProviders: unrevoked(view.oidcProviders),
    });
    if (former !== undefined) return { signer: former, problem: "credential-revoked" };
    return { signer: undefined, problem: likelyProblem(readClaims(text), digest, view) };
  }

  /**
   * Looks up who is behind a signature that this node has verified before. It verifies nothing, so the answer survives a change
   * of password, and the end of the login or API token.
   *
   * @throws MeshError UNAUTHENTICATED if the signature cannot be read
   */
  recall(text: string): Omit<RecalledIntent, "signer"> & { readonly signer: Principal | undefined } {
    const { view } = this.#components.trust;
    const claims = claimsOf(text);
    const { cred, iat, node, sub } = claims;
    const kept = findKept(text, claims, view);
    const isUserStolen = wasUserStolen(view, sub, iat * 1_000);
    // Enabling the user again must not bring back what the thief has signed.
    const signer = isUserStolen ? undefined : (kept?.author ?? this.recallUser(sub, cred));
    return {
      signer,
      isUserStolen,
      holdsRole: (role) => signer !== undefined && holdsRole(signer.rules, role, view),
      userId: sub,
      node,
      isNodeTrusted: kept ? !wasNodeStolen(view, node) : trustsNode(view, node, { offline: true }),
      credential: kept?.hasLostToken === false ? "valid" : stateOfCredential(text, claims, view),
    };
  }

  /** The current rights of a user who is not present. @returns undefined if the user is disabled or deleted */
  recallUser(userId: string, credentialId = ""): Principal | undefined {
    const { view } = this.#components.trust;
    const user = view.users.get(userId);
    const facts = { via: "jwt", credentialId, expiresAtMs: Number.POSITIVE_INFINITY } as const;
    return user === undefined || user.disabled ? undefined : principalOf(user, view, facts);
  }
}

/**
 * Verifies a lasting signature once, for a caller that has to follow its signer's rights without waiting.
 *
 * @returns a function that gives the signer in a later view, or undefined if the signature is not valid then
 * @throws MeshError UNAUTHENTICATED
 */
export async function lastingSigner(
  text: string,
  digest: string,
  view: TrustView,
): Promise<(later: TrustView) => Principal | undefined> {
  const claims = claimsOf(text);
  const signedAtMs = claims.iat * 1_000;
  function keptIn(each: TrustView): Principal | undefined {
    const kept = keptFor(text, claims, digest, each);
    return kept?.hasLostToken === false ? signerOfKept(kept) : undefined;
  }
  const jwt = keptIn(view) === undefined ? await verifyIntent(text, digest, view, signedAtMs) : undefined;
  return (later) => keptIn(later) ?? (jwt && principalOfJwt(jwt, later, signedAtMs));
}

/** Whether `lastingSigner` still accepts the credential behind a signature that has been verified before. */
function stateOfCredential(
  text: string,
  claims: IntentClaims,
  view: TrustView,
): RecalledIntent["credential"] {
  const { cred, provider, sub } = claims;
  if (!dependsOnPassword(claims)) {
    const credential = view.apiTokens.get(cred) ?? view.clientCertificates.get(cred);
    if (credential === undefined) return "gone";
    return credential.revoked ? "revoked" : "valid";
  }
  if (provider !== undefined && view.oidcProviders.get(provider)?.revoked === true) return "revoked";
  const versions = readLoginVersions(text);
  const login = versions && {
    ...versions,
    userId: sub,
    ...(provider !== undefined && { providerId: provider }),
  };
  return login !== undefined && loginHolds(login, view) ? "valid" : "gone";
}

/** See `Intents.verifyLasting`. */
export async function lastingSignerOf(text: string, digest: string, view: TrustView): Promise<Principal> {
  const claims = claimsOf(text);
  const kept = keptFor(text, claims, digest, view);
  // The time is read before verification, which then covers the same text.
  return kept ? signerOfKept(kept) : signerOf(text, digest, view, claims.iat * 1_000);
}

function keptFor(text: string, claims: IntentClaims, digest: string, view: TrustView): Kept | undefined {
  return claims.digest === digest ? findKept(text, claims, view) : undefined;
}

/** Explains a refused signature by what it says about itself, which a forger can choose freely. */
function likelyProblem(claims: IntentClaims | undefined, digest: string, view: TrustView): SignatureProblem {
  if (claims?.digest !== digest) return "invalid";
  const user = view.users.get(claims.sub);
  if (user === undefined || user.disabled || wasUserStolen(view, user.id, claims.iat * 1_000))
    return "user-removed";
  if (!trustsNode(view, claims.node, { offline: true })) return "node-removed";
  if (!dependsOnPassword(claims)) {
    const isKnown = view.apiTokens.has(claims.cred) || view.clientCertificates.has(claims.cred);
    return isKnown ? "invalid" : "credential-unknown";
  }
  const hasChanged = (user.sessionsSince ?? 1) > 1 || (view.credentials.get(user.id)?.version ?? 1) > 1;
  return hasChanged ? "login-ended" : "invalid";
}

async function signerOf(text: string, digest: string, view: TrustView, nowMs: number): Promise<Principal> {
  const principal = principalOfJwt(await verifyIntent(text, digest, view, nowMs), view, nowMs);
  if (principal !== undefined) return principal;
  throw new MeshError(
    "UNAUTHENTICATED",
    "The signature is not valid: its user or credential is no longer active",
    { manual: "concepts/signatures" },
  );
}

/** What an API token has signed before its logout lasts as long as it would have without one. */
function beforeLogout(claims: IntentClaims | undefined, view: TrustView): TrustView {
  if (claims === undefined) return view;
  const [token, logout] = [view.apiTokens.get(claims.cred), view.tokenLogouts?.get(claims.cred)];
  if (token === undefined || logout === undefined || claims.iat * 1_000 >= Date.parse(logout.endedAt))
    return view;
  return { ...view, apiTokens: new Map([[token.id, { ...token, expiresAt: logout.expiresAt }]]) };
}

function unrevoked<Value extends { readonly revoked: boolean }>(
  all: ReadonlyMap<string, Value>,
): Map<string, Value> {
  return new Map([...all].map(([id, value]) => [id, { ...value, revoked: false }]));
}

/** Does not verify them. @throws MeshError UNAUTHENTICATED */
function claimsOf(text: string): IntentClaims {
  const claims = readClaims(text);
  if (claims !== undefined) return claims;
  throw new MeshError("UNAUTHENTICATED", "The signature is malformed");
}

/** A short lifetime is enough, because these intents are verified as of their signing time. */
const SIGNED_FOR_MS = 1_000;

export interface FirstIntentsComponents {
  readonly meshId: string;
  /** The signer. */
  readonly admin: UserKey;
  /** The statements of the new mesh, including the admin's credential. */
  readonly envelopes: readonly Envelope[];
  readonly nodeKey: NodeKey;
  readonly nowMs: number;
}

/**
 * Signs an admin's initial settings while a mesh is being founded, when there is no session yet.
 *
 * @returns a function that signs a digest, like `Intents.sign`
 */
export function firstIntents(components: FirstIntentsComponents): (digest: string) => string {
  const { admin, envelopes, meshId, nodeKey, nowMs } = components;
  const credential = envelopes
    .map(({ statement }) => JSON.parse(statement) as StatementOf<"credential">)
    .find(({ kind, user }) => kind === "credential" && user === admin.user.id);
  const credentialVersion = credential?.version ?? 1;
  const { id: userId, version: userVersion } = admin.user;
  const { node } = nodeKey;
  const endsAtMs = nowMs + 60_000;
  const exp = Math.floor(endsAtMs / 1_000);
  const claims = { sub: userId, iss: meshId, node, userVersion, credentialVersion, exp };
  const delegation = signDelegation(claims, admin);
  const source = { via: "session", userId, sessionId: "founding", delegation, nodeKey } as const;
  return (digest) => makeIntent(digest, SIGNED_FOR_MS, source, { meshId, node, nowMs, endsAtMs }).token;
}
