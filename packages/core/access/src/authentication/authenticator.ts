import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { FindTablet, JobRun, JobRuns } from "@pi-controller/procedures";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  AddressLimit,
  parseApiToken,
  type RequestOrigin,
  type Trust,
  type TrustView,
} from "@pi-controller/trust";
import type { PresentedCredentials, Principal } from "../caller.ts";
import { PAGE_KEY_HEADER, TABLET_TOKEN_PREFIX } from "../contract/index.ts";
import { nowOf, principalOfSession, type Session, sessionExpired } from "../sessions/session.ts";
import type { SessionStore } from "../sessions/session-store.ts";
import { type Bearer, findBearer, isFailoverToken, type LoadFailover } from "./bearer.ts";
import { principalOfCredential, principalOfUnixUser } from "./principal.ts";

export interface AuthenticatorComponents {
  readonly clock: Pick<Clock, "monotonic">;
  readonly trust: Pick<Trust, "view" | "now">;
  readonly sessions: Pick<SessionStore, "acceptPageKey" | "find" | "get" | "limits">;
  /** This node. */
  readonly node: NodeId;
  /** Limits invalid credentials by address. */
  readonly limit?: AddressLimit;
  /** Without it, jobs' tokens are refused. */
  readonly jobRuns?: Pick<JobRuns, "ofToken"> | undefined;
  /** Without it, failover passes are refused. */
  readonly failover?: LoadFailover;
  /** Without it, wall tablets are refused. */
  readonly findTablet?: FindTablet;
  /** Called with the id of a token or certificate for each request, and of any credential for each check of an open stream. */
  readonly onUsed?: (credentialId: string) => void;
}

/** Size of the cache of principals, for each kind of credential. */
const MAX_KEPT = 1_024;
/** Maximum age of a cached session principal, whose expiry time goes stale. */
const KEEP_SESSION_MS = 30_000;
const TOO_MANY =
  "Too many invalid credentials from this address. Wait a while, then log in again or use a valid token";

interface KeptSession {
  readonly principal: Principal;
  readonly untilMs: number;
}

/**
 * Authenticates requests. Verified credentials are cached by their hash until the trust view changes, so a token's signatures
 * are checked only once, and a revocation still applies immediately.
 */
export class CredentialAuthenticator {
  readonly #components: AuthenticatorComponents;
  readonly #limit: AddressLimit;
  readonly #sessions = new RecentMap<string, KeptSession>(MAX_KEPT);
  readonly #bearers = new RecentMap<string, Principal>(MAX_KEPT);
  /** Lives as long as the principal is referenced. */
  readonly #bearerOf = new WeakMap<Principal, Bearer>();
  /** The bearers that were verified against `#view`. An API token among them can only have expired since. */
  #ofCurrentView = new WeakSet<Principal>();
  #view: TrustView | undefined;

  constructor(components: AuthenticatorComponents) {
    this.#components = components;
    this.#limit = components.limit ?? new AddressLimit({ clock: components.clock });
  }

  /**
   * Returns the principal, or undefined if there are no credentials. It is fast: no password hashing, and usually no signature
   * check.
   *
   * @throws MeshError UNAUTHENTICATED with a general reason; RESOURCE_EXHAUSTED, with `retryAfterMs`, if this address has sent
   *   too many invalid credentials
   */
  async authenticate(
    { session, pageKey, bearer, clientCertificate, unixUser }: PresentedCredentials,
    origin: RequestOrigin,
  ): Promise<Principal | undefined> {
    const presented = [session, bearer, clientCertificate].filter((credential) => credential !== undefined);
    if (presented.length > 1) {
      throw new MeshError(
        "UNAUTHENTICATED",
        "Send only one credential: a session cookie, a bearer token or a client certificate",
      );
    }
    if (session !== undefined) return this.#ofSession(session, pageKey);
    if (bearer !== undefined) return this.#noteUse(await this.#ofBearer(bearer, origin.address));
    if (clientCertificate !== undefined)
      return this.#noteUse(await this.#ofCertificate(clientCertificate, origin.address));
    const { node, trust } = this.#components;
    return unixUser === undefined ? undefined : principalOfUnixUser(unixUser, node, trust.view.accessModel);
  }

  /** Whether a principal's credential is still valid, with the same rights. Requests check this after their body, and streams periodically. */
  stillValid(principal: Principal): boolean {
    this.#noteUse(principal);
    const { nowMs } = this.#freshView();
    if (principal.via === "api-token" && this.#ofCurrentView.has(principal)) return !isOver(principal, nowMs);
    const now = this.renewed(principal);
    return now !== undefined && isDeepStrictEqual(now.rules, principal.rules);
  }

  #ofSession(secret: string, pageKey: string | undefined): Principal {
    // Checked first, so that the cookie alone cannot keep a session from expiring.
    if (!this.#components.sessions.acceptPageKey(secret, pageKey)) throw wrongPageKey();
    const session = this.#components.sessions.find(secret);
    if (session === undefined) throw sessionExpired();
    const { view } = this.#freshView();
    const nowMs = this.#components.clock.monotonic();
    const kept = this.#sessions.get(session.id);
    if (kept !== undefined && nowMs < kept.untilMs) return kept.principal;
    const principal = this.#principalOf(session, view);
    if (principal === undefined) throw sessionExpired();
    this.#sessions.set(session.id, { principal, untilMs: nowMs + KEEP_SESSION_MS });
    return principal;
  }

  async #ofBearer(text: string, address: string): Promise<Principal> {
    const { failover, findTablet, jobRuns } = this.#components;
    if (findTablet !== undefined && text.startsWith(TABLET_TOKEN_PREFIX))
      return this.#ofTablet(findTablet, text);
    const run = jobRuns?.ofToken(text);
    if (run !== undefined) return this.#ofJob(await run);
    if (failover !== undefined && isFailoverToken(text)) return this.#ofFailover(failover, text, address);
    const { view, nowMs } = this.#freshView();
    const key = hash("sha256", text, "base64url");
    const kept = this.#bearers.get(key);
    if (kept !== undefined && !isOver(kept, nowMs)) return kept;
    const find = () => findBearer(text, view, nowMs);
    // An attacker who guesses knows no token's id, so a client with a known id is served even from a blocked address.
    const id = parseApiToken(text)?.id;
    const isKnown = id !== undefined && view.apiTokens.has(id);
    const found = await (isKnown ? find() : this.#limit.guard(address, TOO_MANY, find));
    const { principal } = found;
    this.#bearerOf.set(principal, found);
    // If the view has changed during verification, the result is not cached.
    if (view === this.#view) {
      this.#bearers.set(key, principal);
      this.#ofCurrentView.add(principal);
    }
    return principal;
  }

  /** Not cached, because a run ends without a change of the trust view. */
  async #ofJob(run: JobRun): Promise<Principal> {
    const { jobBearer } = await import("./job-bearer.ts");
    const found = await jobBearer(run, this.#freshView().view);
    this.#bearerOf.set(found.principal, found);
    return found.principal;
  }

  /** Not cached, because a session ends without a change of the trust view. */
  async #ofFailover(load: LoadFailover, text: string, address: string): Promise<Principal> {
    const find = async () => (await load()).verify(text, this.#components.node);
    const found = await this.#limit.guard(address, TOO_MANY, find);
    this.#bearerOf.set(found.principal, found);
    return found.principal;
  }

  /** Exempt from the limit, because a tablet keeps asking until it is paired, and an unknown key costs no signature check. */
  async #ofTablet(find: FindTablet, text: string): Promise<Principal> {
    const { tabletBearer } = await import("./tablet-bearer.ts");
    const found = await tabletBearer(text, { node: this.#components.node, purpose: "login" }, find);
    this.#bearerOf.set(found.principal, found);
    return found.principal;
  }

  #ofCertificate(fingerprint: string, address: string): Promise<Principal> {
    const { view, nowMs } = this.#freshView();
    const find = async () => {
      const principal = principalOfCredential(view.clientCertificates.get(fingerprint), view, nowMs);
      if (principal !== undefined) return principal;
      throw new MeshError("UNAUTHENTICATED", "The client certificate is unknown, expired or revoked");
    };
    // TLS has proven that the client holds the key, so a known certificate is exempt from the limit, like a known token.
    return view.clientCertificates.has(fingerprint) ? find() : this.#limit.guard(address, TOO_MANY, find);
  }

  #noteUse(principal: Principal): Principal {
    this.#components.onUsed?.(principal.credentialId);
    return principal;
  }

  /** Authenticates a principal's credential again, against the current view. @returns undefined if its login has ended */
  renewed(principal: Principal): Principal | undefined {
    const { view, nowMs } = this.#freshView();
    const { credentialId } = principal;
    switch (principal.via) {
      case "session":
      case "oidc": {
        const session = this.#components.sessions.get(credentialId);
        return session && this.#principalOf(session, view);
      }
      case "client-certificate":
        return principalOfCredential(view.clientCertificates.get(credentialId), view, nowMs);
      case "api-token":
      case "jwt":
      case "job":
      case "tablet":
        return this.#bearerOf.get(principal)?.renewed(view, nowMs);
      case "unix-group":
        return principal;
    }
  }

  /** Returns the current view, and clears the caches if it has changed. */
  #freshView(): { readonly view: TrustView; readonly nowMs: number } {
    const { view } = this.#components.trust;
    if (view !== this.#view) {
      this.#view = view;
      this.#sessions.clear();
      this.#bearers.clear();
      this.#ofCurrentView = new WeakSet();
    }
    return { view, nowMs: this.#components.trust.now() };
  }

  #principalOf(session: Session, view: TrustView): Principal | undefined {
    return principalOfSession(session, view, this.#components.sessions.limits, nowOf(this.#components));
  }
}

function wrongPageKey(): MeshError {
  return new MeshError(
    "UNAUTHENTICATED",
    "A session works only in the page or program that logged in: log in again, or use an API token",
    { fields: [{ field: PAGE_KEY_HEADER, message: "does not match the session" }] },
  );
}

function isOver({ expiresAt }: Principal, nowMs: number): boolean {
  return expiresAt !== null && nowMs >= Date.parse(expiresAt);
}
