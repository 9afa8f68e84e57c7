import { type Clock, RateLimiter, RecentMap, senderOf } from "@pi-controller/runtime";
import { MeshError, type NodeId, requireNoWait } from "@pi-controller/schema";
import type { RequestOrigin, StatementOf, Trust } from "@pi-controller/trust";
import * as z from "zod";
import type { SessionStore } from "../sessions/session-store.ts";
import { type BegunSession, beginSession } from "../sessions/sessions.ts";
import {
  type IdentityClaims,
  type OidcOptions,
  OidcProvider,
  type PendingLogin,
  type ProviderComponents,
} from "./provider.ts";

export interface OidcLoginsComponents extends ProviderComponents {
  readonly trust: Pick<Trust, "view" | "now">;
  readonly store: SessionStore;
}

export interface OidcLoginsOptions {
  /** This node. */
  readonly node: NodeId;
  /** Undefined where there is no provider. */
  readonly provider: OidcOptions | undefined;
}

/** Far above what a person does by hand. */
const BEGIN_LIMIT = { perSecond: 0.2, burst: 10, maxSenders: 1_024 };

const rolesSchema = z.union([z.array(z.string()), z.string().transform((role) => [role])]);

export type OidcLogins = ReturnType<typeof createOidcLogins>;

/**
 * Logins through the node's OpenID provider, for users whom an admin has linked to an account there. They are valid only on
 * this node, and cannot unseal anything, because no password is involved.
 */
export function createOidcLogins(components: OidcLoginsComponents, options: OidcLoginsOptions) {
  const { clock, trust } = components;
  const { node } = options;
  const { label = "", roleClaim } = options.provider ?? {};
  const configured = options.provider && new OidcProvider(components, options.provider);
  const pending = new PendingLogins(components);
  const begun = new RateLimiter(BEGIN_LIMIT);

  return {
    /** @returns where to send the browser. @throws MeshError UNIMPLEMENTED when there is no provider, UNAVAILABLE */
    async begin(
      origin: RequestOrigin,
      callbackUrl: string,
    ): Promise<{ readonly location: string; readonly state: string }> {
      const provider = requireProvider();
      const waitMs = begun.take(senderOf(origin.address), clock.monotonic());
      requireNoWait(waitMs, "Too many logins from this address");
      const { location, state, login } = await provider.begin(callbackUrl);
      pending.add(state, login);
      return { location, state };
    },

    /** @param state the value from `begin`, read from the browser's cookie */
    async complete(
      { url, state }: { readonly url: string; readonly state: string },
      origin: RequestOrigin,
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
        throw new MeshError("INVALID_ARGUMENT", "This is no address");
      const { search } = new URL(url, login.callbackUrl);
      const claims = await provider.complete(search, state, login);
      const user = userOf(claims.sub);
      const credentialVersion = trust.view.credentials.get(user.id)?.version ?? 0;
      const who = { node, userId: user.id, userVersion: user.version, credentialVersion };
      const roles = rolesOf(user, claims);
      return beginSession(components, { ...who, roles, via: "oidc", delegation: null }, origin);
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
    const named = rolesSchema.safeParse(claims[roleClaim]);
    const roles = user.roles.filter((role) => named.success && named.data.includes(role));
    if (roles.length > 0) return roles;
    throw new MeshError("PERMISSION_DENIED", `${label} allows none of your roles in this mesh`);
  }

  function requireProvider(): OidcProvider {
    if (configured !== undefined) return configured;
    throw new MeshError("UNIMPLEMENTED", "This node has no OpenID provider");
  }
}

const LIFETIME_MS = 10 * 60_000;
const MAX_PENDING = 512;

/** Logins in progress, by state. Their number is limited, and each can be used once, within ten minutes. */
export class PendingLogins {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #pending = new RecentMap<string, PendingLogin & { readonly untilMs: number }>(MAX_PENDING);

  constructor(components: { readonly clock: Pick<Clock, "monotonic"> }) {
    this.#clock = components.clock;
  }

  add(state: string, login: PendingLogin): void {
    this.#pending.set(state, { ...login, untilMs: this.#clock.monotonic() + LIFETIME_MS });
  }

  take(state: string): PendingLogin | undefined {
    const login = this.#pending.get(state);
    this.#pending.delete(state);
    return login === undefined || this.#clock.monotonic() >= login.untilMs ? undefined : login;
  }

  get size(): number {
    return this.#pending.size;
  }
}
