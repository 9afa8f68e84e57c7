import type { RecalledIntent } from "@pi-controller/procedures";
import { type Jwt, MeshError, type SignatureProblem, sha256Schema } from "@pi-controller/schema";
import {
  type Envelope,
  type NodeKey,
  type StatementOf,
  type TrustView,
  type UserKey,
  wasUserStolen,
} from "@pi-controller/trust";
import { principalOfJwt } from "../authentication/bearer.ts";
import { principalOf } from "../authentication/principal.ts";
import { holdsRole } from "../authorize.ts";
import type { Acting, PresentedCredentials, Principal } from "../caller.ts";
import { type JwtSourceComponents, jwtSource } from "../sessions/jwt-source.ts";
import { loginHolds } from "../sessions/session.ts";
import { carriedSigner, dependsOnPassword } from "./carry-over.ts";
import { type IntentClaims, readClaims, readLoginVersions } from "./intent-claims.ts";
import { INTENT_TYPE, signDelegation } from "./jws.ts";
import { trustsNode } from "./jwt-logins.ts";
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
 * theft of the node that signed it. Only one that signs a lasting record outlives a change of password; see `carry-over.ts`.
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

  /** Like `sign`, for a caller whose login is about to end or cannot sign, and who has entered their password. */
  signWithKey(user: UserKey, digest: string, validForMs: number): string {
    const { nodeKey, trust } = this.#components;
    const { credentials, meshId } = trust.view;
    const credentialVersion = credentials.get(user.user.id)?.version ?? 1;
    const login = { meshId, nodeKey, user, credentialVersion, sessionId: "takeover", nowMs: trust.now() };
    return signWithoutSession(login, digest, validForMs);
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
   * ended, and one that was carried over to a new password. All other checks apply.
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
   * @returns `signer` with the user's current rights, without a token's scope; undefined if the user is disabled or deleted
   * @throws MeshError UNAUTHENTICATED if the signature cannot be read
   */
  recall(text: string): Omit<RecalledIntent, "signer"> & { readonly signer: Principal | undefined } {
    const { view } = this.#components.trust;
    const claims = claimsOf(text);
    const { cred, iat, node, sub } = claims;
    const signer = this.recallUser(sub, cred);
    return {
      signer,
      isUserStolen: wasUserStolen(view, sub, iat * 1_000),
      holdsRole: (role) => signer !== undefined && holdsRole(signer.rules, role, view),
      userId: sub,
      node,
      isNodeTrusted: trustsNode(view, node, { offline: true }),
      credential: stateOfCredential(text, claims, view),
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
 * @returns a function that gives the signer in a later view, or undefined if the signature has lapsed by then
 * @throws MeshError UNAUTHENTICATED
 */
export async function lastingSigner(
  text: string,
  digest: string,
  view: TrustView,
): Promise<(later: TrustView) => Principal | undefined> {
  const { iat, via } = claimsOf(text);
  const signedAtMs = iat * 1_000;
  // A signature that has outlived its API token has lost the token's scope, and would lend all of the user's rights.
  const carriedIn = (each: TrustView) =>
    via === "api-token" ? undefined : carriedSigner(text, digest, each);
  const jwt = carriedIn(view) === undefined ? await verifyIntent(text, digest, view, signedAtMs) : undefined;
  return (later) => carriedIn(later) ?? (jwt && principalOfJwt(jwt, later, signedAtMs));
}

/** Whether `lastingSigner` still accepts the credential behind a signature that has been verified before. */
function stateOfCredential(
  text: string,
  claims: IntentClaims,
  view: TrustView,
): RecalledIntent["credential"] {
  const { cred, digest, provider, sub } = claims;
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
  if (login !== undefined && loginHolds(login, view)) return "valid";
  return carriedSigner(text, digest, view) === undefined ? "gone" : "valid";
}

async function lastingSignerOf(text: string, digest: string, view: TrustView): Promise<Principal> {
  // The time is read before verification, which then covers the same text.
  return carriedSigner(text, digest, view) ?? signerOf(text, digest, view, claimsOf(text).iat * 1_000);
}

/** Explains a refused signature by what it says about itself, which a forger can choose freely. */
function likelyProblem(claims: IntentClaims | undefined, digest: string, view: TrustView): SignatureProblem {
  if (claims?.digest !== digest) return "invalid";
  const user = view.users.get(claims.sub);
  if (user === undefined || user.disabled) return "user-removed";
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
  const login = { meshId, nodeKey, user: admin, credentialVersion, sessionId: "founding", nowMs };
  return (digest) => signWithoutSession(login, digest, SIGNED_FOR_MS);
}

interface KeyLogin extends Pick<JwtSourceComponents, "nodeKey">, Pick<JwtFacts, "meshId" | "nowMs"> {
  readonly user: UserKey;
  readonly credentialVersion: number;
  /** Only a label, because no such session exists. */
  readonly sessionId: string;
}

/** Signs as a login with the user's password would. */
function signWithoutSession(login: KeyLogin, digest: string, validForMs: number): string {
  const { credentialVersion, meshId, nodeKey, nowMs, sessionId, user } = login;
  const { id: userId, version: userVersion } = user.user;
  const { node } = nodeKey;
  const endsAtMs = nowMs + Math.max(validForMs, 60_000);
  const exp = Math.floor(endsAtMs / 1_000);
  const claims = { sub: userId, iss: meshId, node, userVersion, credentialVersion, exp };
  const delegation = signDelegation(claims, user);
  const source = { via: "session", userId, sessionId, delegation, nodeKey } as const;
  return makeIntent(digest, validForMs, source, { meshId, node, nowMs, endsAtMs }).token;
}
