import { type Clock, RateLimiter, RecentMap, senderOf } from "@pi-controller/runtime";
import { MeshError, type NodeId, requireNoWait } from "@pi-controller/schema";
import { newSeed, type RequestOrigin, type StatementOf, type Trust, toBase64Url } from "@pi-controller/trust";
import type { LoginOrigin } from "../caller.ts";
import { type ChangeGate, RECENT_CODE_MS } from "../gateway/change-gate.ts";
import { isRequiredOf } from "../second-factor/state.ts";
import type { SessionStore } from "../sessions/session-store.ts";
import { type BegunSession, beginSession } from "../sessions/sessions.ts";
import { loginKeyOf } from "../tokens/login-key.ts";
import { loginNonce, provesSecondFactor, rolesInClaim, secondFactorParameters } from "./id-token.ts";
import {
  type IdentityClaims,
  type OidcOptions,
  OidcProvider,
  type PendingLogin,
  type ProviderComponents,
} from "./provider.ts";
import { statementOfProvider } from "./trusted-providers.ts";

export interface OidcLoginsComponents extends ProviderComponents {
  readonly trust: Pick<Trust, "view" | "now">;
  readonly store: SessionStore;
  readonly gate: Pick<ChangeGate, "noteCode">;
}

export interface OidcLoginsOptions {
  /** This node. */
  readonly node: NodeId;
  /** Undefined if OIDC is not configured. */
  readonly provider: OidcOptions | undefined;
}

/** Far above what a person does by hand. */
const BEGIN_LIMIT = { perSecond: 0.2, burst: 10, maxSenders: 1_024 };

/** A login that has not come back from the provider yet. */
interface BegunLogin extends PendingLogin {
  /** The seed of the login key to which the nonce commits, in base64url. */
  readonly loginSeed: string;
  /** Undefined if the mesh does not trust the provider. */
  readonly providerId: string | undefined;
}

export type OidcLogins = ReturnType<typeof createOidcLogins>;

/**
 * Logins through the node's OpenID provider, for users whom an admin has linked to an account there. They reach other
 * nodes if the mesh trusts the provider. They cannot unseal anything, because no password is involved.
 */
export function createOidcLogins(components: OidcLoginsComponents, options: OidcLoginsOptions) {
  const { clock, trust } = components;
  const { node } = options;
  const { label = "", roleClaim, secondFactorAcr } = options.provider ?? {};
  const configured = options.provider && new OidcProvider(components, options.provider);
  const pending = new PendingLogins(components);
  const begun = new RateLimiter(BEGIN_LIMIT);

  return {
    /** @returns where to send the browser. @throws MeshError UNIMPLEMENTED without a provider, PERMISSION_DENIED if it was revoked, UNAVAILABLE */
    async begin(
      origin: RequestOrigin,
      callbackUrl: string,
    ): Promise<{ readonly location: string; readonly state: string }> {
      const provider = requireProvider();
      const waitMs = begun.take(senderOf(origin.address), clock.monotonic());
      requireNoWait(waitMs, "Too many logins from this address");
      const providerId = ownStatement()?.id;
      const seed = newSeed();
      const nonce = loginNonce(providerId ?? "", node, loginKeyOf(seed));
      const parameters =
        trust.view.secondFactorRequiredOf === "nobody" ? {} : secondFactorParameters(secondFactorAcr);
      const { location, state, login } = await provider.begin(callbackUrl, nonce, parameters);
      pending.add(state, { ...login, loginSeed: toBase64Url(seed), providerId });
      return { location, state };
    },

    /** @param state the value from `begin`, read from the browser's cookie */
    async complete(
      { url, state }: { readonly url: string; readonly state: string },
      origin: LoginOrigin,
    ): Promise<BegunSession> {
      const provider = requireProvider();
      const login = pending.take(state);
      if (login === undefined) {
        throw new MeshError(
          "UNAUTHENTICATED",
          "The login took too long, or was started in another browser: try again",
        );
      }
      if (!URL.canParse(url, login.callbackUrl))
        throw new MeshError("INVALID_ARGUMENT", "Invalid callback URL");
      const { search } = new URL(url, login.callbackUrl);
      const { claims, idToken } = await provider.complete(search, state, login);
      const user = userOf(claims.sub);
      const hasFactor = provesSecondFactor(claims, secondFactorAcr);
      if (!hasFactor && isRequiredOf(user, trust.view)) throw noSecondFactor(label);
      const credentialVersion = trust.view.credentials.get(user.id)?.version ?? 0;
      const who = { node, userId: user.id, userVersion: user.version, credentialVersion };
      const roles = rolesOf(user, claims);
      const { loginSeed, providerId } = login;
      const grant = providerId !== undefined && { providerId, oidcGrant: { idToken, loginSeed } };
      const session = await beginSession(
        components,
        { ...who, ...grant, roles, via: "oidc", delegation: null, hasProviderFactor: hasFactor },
        origin,
      );
      if (hasFactor && isRecent(claims, trust.now())) components.gate.noteCode(session.principal);
      return session;
    },
  };

  function userOf(subject: string): StatementOf<"user"> {
    const linked = [...trust.view.users.values()].filter(({ oidcSubject }) => oidcSubject === subject);
    const [user] = linked;
    if (user === undefined || linked.length > 1) {
      const found = user === undefined ? "no user" : "more than one user";
      throw new MeshError(
        "PERMISSION_DENIED",
        `Your account at ${label} is linked to ${found} of this mesh; ` +
          `ask an admin to link your user to the subject ${subject.slice(0, 255)}`,
      );
    }
    if (user.disabled) throw new MeshError("PERMISSION_DENIED", `User ${user.name} is disabled`);
    return user;
  }

  /** The user's roles that the provider's claim confirms; null for all of them. */
  function rolesOf(user: StatementOf<"user">, claims: IdentityClaims): string[] | null {
    if (roleClaim === undefined) return null;
    const named = rolesInClaim(claims[roleClaim]);
    const roles = user.roles.filter((role) => named.includes(role));
    if (roles.length > 0) return roles;
    throw new MeshError("PERMISSION_DENIED", `${label} allows none of your roles in this mesh`);
  }

  function ownStatement(): StatementOf<"oidc-provider"> | undefined {
    return options.provider && statementOfProvider(options.provider, trust.view);
  }

  function requireProvider(): OidcProvider {
    if (configured === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no OpenID provider");
    if (ownStatement()?.revoked !== true) return configured;
    throw new MeshError("PERMISSION_DENIED", `An admin has revoked ${label}: log in with your password`);
  }
}

function noSecondFactor(label: string): MeshError {
  return new MeshError(
    "PERMISSION_DENIED",
    `This mesh requires a second factor, and ${label} did not confirm one: use one there, or log in with your password`,
    { manual: "concepts/rights#sensitive-changes" },
  );
}

/** A provider must give `auth_time` when it is asked for a recent login. Without it, the login there may be weeks old. */
function isRecent({ auth_time: seconds }: IdentityClaims, nowMs: number): boolean {
  return typeof seconds === "number" && nowMs - seconds * 1_000 < RECENT_CODE_MS;
}

const LIFETIME_MS = 10 * 60_000;
const MAX_PENDING = 512;

/** Logins in progress, by state. Their number is limited, and each can be used once, within ten minutes. */
export class PendingLogins {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #pending = new RecentMap<string, BegunLogin & { readonly untilMs: number }>(MAX_PENDING);

  constructor(components: { readonly clock: Pick<Clock, "monotonic"> }) {
    this.#clock = components.clock;
  }

  add(state: string, login: BegunLogin): void {
    this.#pending.set(state, { ...login, untilMs: this.#clock.monotonic() + LIFETIME_MS });
  }

  take(state: string): BegunLogin | undefined {
    const login = this.#pending.get(state);
    this.#pending.delete(state);
    return login === undefined || this.#clock.monotonic() >= login.untilMs ? undefined : login;
  }

  get size(): number {
    return this.#pending.size;
  }
}
