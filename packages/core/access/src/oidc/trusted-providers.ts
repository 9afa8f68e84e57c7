import { type Confirmation, MeshError } from "@pi-controller/schema";
import {
  type Keyring,
  MAX_PROVIDER_KEYS,
  newTokenId,
  type Trust,
  type TrustView,
} from "@pi-controller/trust";
import { type Acting, isNewRevocation, revocationBy } from "../caller.ts";
import type { OidcProviderView } from "../contract/oidc-providers.ts";
import type { SessionStore } from "../sessions/session-store.ts";
import { readClaims } from "../tokens/intent-claims.ts";
import { keepSignatures, type ValidSignatures } from "../tokens/withdrawal.ts";
import { withOwnAuthority } from "../users/user-rules.ts";
import { type TrustedProvider, verifyWithKey } from "./id-token.ts";
import { type OidcOptions, OidcProvider, type ProviderComponents } from "./provider.ts";

export interface TrustedProvidersComponents extends ProviderComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "now">;
  readonly keyring: Pick<Keyring, "unlockAuthority">;
  readonly store: Pick<SessionStore, "limits">;
  readonly validSignatures: ValidSignatures;
}

/**
 * Finds the mesh's statement about a node's provider. Trust needs the same client id and role claim, or a login would have more
 * roles elsewhere than here. A revocation applies whatever the node's settings are.
 *
 * @returns a revoked one only if none is trusted; undefined if there is neither
 */
export function statementOfProvider(
  { clientId, issuer, roleClaim }: OidcOptions,
  { oidcProviders }: Pick<TrustView, "oidcProviders">,
): TrustedProvider | undefined {
  const all = [...oidcProviders.values()].filter((each) => sameUrl(each.issuer, issuer));
  const trusted = all.find(
    (each) => !each.revoked && each.clientId === clientId && each.roleClaim === (roleClaim ?? null),
  );
  return trusted ?? all.find(({ revoked }) => revoked);
}

/** A subject is unique only within its issuer (OpenID Connect Core section 5.7), and users are linked by subject alone. */
function requireOnlyIssuer(issuer: string, { oidcProviders }: Pick<TrustView, "oidcProviders">): void {
  const other = [...oidcProviders.values()].find((each) => !each.revoked && !sameUrl(each.issuer, issuer));
  if (other === undefined) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The mesh already trusts ${other.issuer}, and accounts at two providers could have the same subject. ` +
      "Revoke that provider first, and link the users to their new subjects",
  );
}

/** Ignores what discovery ignores, such as the slash after a bare host name. */
function sameUrl(one: string, other: string): boolean {
  return new URL(one).href === new URL(other).href;
}

/**
 * The OpenID providers whose logins all nodes accept. The authority signs them: if a node's settings were enough, a stolen node
 * could name a provider of its own and log in as any linked user.
 */
export class TrustedProviders {
  readonly #components: TrustedProvidersComponents;
  readonly #own: OidcOptions | undefined;

  /** @param options.provider this node's provider, if it has one */
  constructor(
    components: TrustedProvidersComponents,
    options: { readonly provider: OidcOptions | undefined },
  ) {
    this.#components = components;
    this.#own = options.provider;
  }

  /** Most recently changed first. */
  list(): readonly OidcProviderView[] {
    return [...this.#components.trust.view.oidcProviders.values()]
      .toSorted((one, other) => other.issuedAt.localeCompare(one.issuedAt))
      .map(viewOf);
  }

  /**
   * Trusts this node's provider on all nodes, or adds its current keys if it is trusted already.
   *
   * @throws MeshError FAILED_PRECONDITION without a provider, or if another issuer is trusted; as
   *   `OidcProvider.signingKeys` and `withOwnAuthority`
   */
  async trust({ password }: Confirmation, acting: Acting): Promise<OidcProviderView> {
    const { keyring, store, trust } = this.#components;
    const own = this.#own;
    if (own === undefined)
      throw new MeshError("FAILED_PRECONDITION", "This node has no OpenID provider", {
        reason: "NO_OIDC_PROVIDER",
      });
    const { issuer, jwksUri, keys } = await new OidcProvider(this.#components, own).signingKeys();
    return withOwnAuthority(keyring, acting, password, async (authority) => {
      requireOnlyIssuer(issuer, trust.view);
      const found = statementOfProvider(own, trust.view);
      const before = found?.revoked === false ? found : undefined;
      const earlier = before?.keys ?? [];
      const byPriority = [...keys, ...(await this.#keysInUse(earlier)), ...earlier];
      const distinct = new Map(byPriority.map((key) => [JSON.stringify(key), key]));
      const draft = {
        kind: "oidc-provider",
        id: before?.id ?? newTokenId(),
        issuer,
        clientId: own.clientId,
        roleClaim: own.roleClaim ?? null,
        jwksUri,
        keys: [...distinct.values()].slice(0, MAX_PROVIDER_KEYS),
        loginSeconds: Math.ceil(store.limits.absoluteMs / 1_000),
        revoked: false,
      } as const;
      // Older signatures may have been made later in their logins than the new limit allows.
      if (draft.loginSeconds < (before?.loginSeconds ?? 0))
        await keepSignatures(this.#components, { credentials: [draft.id] }, authority);
      await trust.publish([trust.sign(draft, [authority])]);
      return viewOf(this.#require(draft.id));
    });
  }

  /**
   * Ends the provider's logins on all nodes. It revokes every statement about the issuer: there is one for each client id and role
   * claim, and two nodes may have trusted it at the same time.
   *
   * @throws MeshError NOT_FOUND; as `withOwnAuthority`
   */
  revoke(id: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { keyring, trust } = this.#components;
    return withOwnAuthority(keyring, acting, password, async (authority) => {
      const named = this.#require(id);
      if (!isNewRevocation(named, acting)) return;
      const ending = [...trust.view.oidcProviders.values()]
        .filter((each) => isNewRevocation(each, acting) && sameUrl(each.issuer, named.issuer))
        // A repeated request must not revoke what has been trusted since.
        .filter(({ revoked }) => revoked || !named.revoked);
      const credentials = ending.map((each) => each.id);
      await keepSignatures(this.#components, { credentials, stolen: acting.stolen }, authority);
      const envelopes = ending.map(({ version: _version, issuedAt: _issuedAt, ...draft }) =>
        trust.sign({ ...draft, ...revocationBy(acting) }, [authority]),
      );
      await trust.publish(envelopes);
    });
  }

  /** The keys that the signatures of records depend on. */
  async #keysInUse(keys: TrustedProvider["keys"]): Promise<TrustedProvider["keys"]> {
    const signatures = await this.#components.validSignatures();
    const idTokens = [...new Set(signatures.flatMap((each) => readClaims(each)?.idToken ?? []))];
    const used: TrustedProvider["keys"] = [];
    for (const key of keys) {
      const payloads = await Promise.all(idTokens.map((idToken) => verifyWithKey(idToken, key)));
      if (payloads.some((payload) => payload !== undefined)) used.push(key);
    }
    return used;
  }

  #require(id: string): TrustedProvider {
    const provider = this.#components.trust.view.oidcProviders.get(id);
    if (provider === undefined) throw new MeshError("NOT_FOUND", "OpenID provider not found");
    return provider;
  }
}

function viewOf({ clientId, id, issuedAt, issuer, revoked }: TrustedProvider): OidcProviderView {
  return { id, issuer, clientId, state: revoked ? "revoked" : "trusted", updatedAt: issuedAt };
}
