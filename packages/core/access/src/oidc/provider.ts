import { isIPv4 } from "node:net";
import type { Clock, Logger } from "@pi-controller/runtime";
import { describeNetworkError, MeshError, parseInput } from "@pi-controller/schema";
import { providerKeySchema } from "@pi-controller/trust";
import { createRemoteJWKSet } from "jose/jwks/remote";
import type * as OpenIdClient from "openid-client";
import type { ClientAuth, Configuration, ServerMetadata } from "openid-client";
import * as z from "zod";

/** A node's OpenID provider. Each node may have its own, or none. */
const oidcOptionsSchema = z.strictObject({
  /** Exactly as in the discovery document. It must be `https`, except on loopback. */
  issuer: z.url().refine(isSafe, "must be an https address (http only for loopback addresses)"),
  clientId: z.string().min(1).max(255),
  /** Left out for a public client. */
  clientSecret: z.string().min(1).max(1_024).optional(),
  /** The name on the login page's button. */
  label: z.string().min(1).max(64),
  /** The ID token's claim with a role or a list of roles. It can only remove roles from a user, never add one. */
  roleClaim: z.string().min(1).max(255).optional(),
  /** See `provesSecondFactor`. */
  secondFactorAcr: z.string().min(1).max(255).optional(),
  /** Some providers need more scopes before they send the role claim. */
  scope: z
    .string()
    .regex(/^openid( [\x21\x23-\x5b\x5d-\x7e]+)*$/, 'must contain "openid"')
    .max(255)
    .default("openid"),
});
export type OidcOptions = z.infer<typeof oidcOptionsSchema>;

/** @throws MeshError INVALID_ARGUMENT naming each wrong field */
export function parseOidcOptions(input: unknown): OidcOptions {
  return parseInput(oidcOptionsSchema, input, "OpenID provider");
}

/** Whether a URL is on this machine, so that requests to it cross no network. */
function isLoopback(url: string): boolean {
  const { hostname } = new URL(url);
  return (
    hostname === "localhost" || hostname === "[::1]" || (isIPv4(hostname) && hostname.startsWith("127."))
  );
}

function isSafe(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol } = new URL(text);
  return protocol === "https:" || (protocol === "http:" && isLoopback(text));
}

export interface ProviderComponents {
  readonly clock: Pick<Clock, "monotonic">;
  /** Wall clock, see `Trust.now`. */
  readonly trust: { now(): number };
  readonly logger: Logger;
}

type Client = typeof OpenIdClient;
type ProviderKey = z.infer<typeof providerKeySchema>;

/** The claims of a verified ID token. */
export interface IdentityClaims {
  readonly sub: string;
  readonly [claim: string]: unknown;
}

const TIMEOUT_SECONDS = 10;
/** How long the discovery document is cached. */
const METADATA_LIFETIME_MS = 60 * 60_000;

/** A login that was sent to the provider and has not come back yet. */
export interface PendingLogin {
  readonly nonce: string;
  /** The PKCE secret (RFC 7636). */
  readonly codeVerifier: string;
  readonly callbackUrl: string;
}

/**
 * A client of the node's OpenID provider: the authorization code flow with PKCE, state and nonce (OpenID Connect Core section
 * 3.1, RFC 9700). The library is loaded, and the provider contacted, only at the first login.
 */
export class OidcProvider {
  readonly #components: ProviderComponents;
  readonly #options: OidcOptions;
  /** The cached discovery document. */
  #metadata: { readonly found: Promise<ServerMetadata>; readonly untilMs: number } | undefined;

  constructor(components: ProviderComponents, options: OidcOptions) {
    this.#components = components;
    this.#options = options;
  }

  /**
   * Begins a login.
   *
   * @param nonce unpredictable, and used once
   * @param parameters further ones for the authorization request
   * @returns where to redirect the browser, and the state to keep until it returns
   * @throws MeshError UNAVAILABLE if the provider cannot be reached
   */
  async begin(
    callbackUrl: string,
    nonce: string,
    parameters: Readonly<Record<string, string>>,
  ): Promise<{ readonly location: string; readonly state: string; readonly login: PendingLogin }> {
    const client = await import("openid-client");
    const configuration = await this.#configure(client);
    const state = client.randomState();
    const codeVerifier = client.randomPKCECodeVerifier();
    const location = client.buildAuthorizationUrl(configuration, {
      ...parameters,
      redirect_uri: callbackUrl,
      scope: this.#options.scope,
      code_challenge: await client.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: "S256",
      state,
      nonce,
    });
    return { location: location.href, state, login: { nonce, codeVerifier, callbackUrl } };
  }

  /**
   * Completes a login: exchanges the code for an ID token, and verifies it.
   *
   * @param query the query of the callback URL
   * @throws MeshError UNAUTHENTICATED if the provider refuses or its response is invalid; UNAVAILABLE
   */
  async complete(
    query: string,
    state: string,
    login: PendingLogin,
  ): Promise<{ readonly claims: IdentityClaims; readonly idToken: string }> {
    const client = await import("openid-client");
    const configuration = await this.#configure(client);
    // Uses the URL from the start of the login, not the current Host header.
    const url = new URL(login.callbackUrl);
    url.search = query;
    try {
      const tokens = await client.authorizationCodeGrant(configuration, url, {
        expectedState: state,
        expectedNonce: login.nonce,
        pkceCodeVerifier: login.codeVerifier,
        idTokenExpected: true,
      });
      const claims = tokens.claims();
      if (claims !== undefined && tokens.id_token !== undefined) return { claims, idToken: tokens.id_token };
      throw new MeshError("UNAUTHENTICATED", `${this.#options.label} did not identify you`);
    } catch (error) {
      throw this.#toMeshError(error, client);
    }
  }

  /**
   * Fetches the keys with which the provider signs ID tokens.
   *
   * @throws MeshError UNAVAILABLE; FAILED_PRECONDITION if it publishes none that can be used
   */
  async signingKeys(): Promise<{
    readonly issuer: string;
    readonly jwksUri: string;
    readonly keys: readonly ProviderKey[];
  }> {
    const { issuer, jwks_uri: jwksUri = "" } = await this.#serverMetadata(await import("openid-client"));
    const none = new MeshError(
      "FAILED_PRECONDITION",
      `${this.#options.label} does not publish its signing keys over https`,
    );
    if (!isSafe(jwksUri)) throw none;
    const published = createRemoteJWKSet(new URL(jwksUri), { timeoutDuration: TIMEOUT_SECONDS * 1_000 });
    try {
      await published.reload();
    } catch (error) {
      this.#components.logger.warn(
        { reason: reasonOf(error), jwksUri },
        "Failed to fetch the OpenID provider's keys",
      );
      throw new MeshError("UNAVAILABLE", `Cannot fetch the signing keys of ${this.#options.label}`);
    }
    const keys = (published.jwks()?.keys ?? [])
      .filter(({ use = "sig" }) => use === "sig")
      .flatMap((key) => providerKeySchema.safeParse(key).data ?? []);
    if (keys.length === 0) throw none;
    return { issuer, jwksUri, keys };
  }

  /** Not cached, because the clock may have been set since the last call. */
  async #configure(client: Client): Promise<Configuration> {
    const { clientId, clientSecret, issuer } = this.#options;
    const metadata = await this.#serverMetadata(client);
    const skewSeconds = Math.round((this.#components.trust.now() - Date.now()) / 1_000);
    const configuration = new client.Configuration(
      metadata,
      clientId,
      { [client.clockSkew]: skewSeconds },
      clientSecret === undefined ? client.None() : withSecret(client, clientSecret),
    );
    configuration.timeout = TIMEOUT_SECONDS;
    // Verify the ID token's signature, even though it comes straight from the provider.
    client.enableNonRepudiationChecks(configuration);
    if (isLoopback(issuer)) client.allowInsecureRequests(configuration);
    return configuration;
  }

  async #serverMetadata(client: Client): Promise<ServerMetadata> {
    const nowMs = this.#components.clock.monotonic();
    if (this.#metadata === undefined || nowMs >= this.#metadata.untilMs) {
      this.#metadata = { found: this.#discover(client), untilMs: nowMs + METADATA_LIFETIME_MS };
    }
    const asked = this.#metadata;
    try {
      return await asked.found;
    } catch (error) {
      // Do not cache a failure.
      if (this.#metadata === asked) this.#metadata = undefined;
      throw error;
    }
  }

  async #discover(client: Client): Promise<ServerMetadata> {
    const { clientId, issuer } = this.#options;
    try {
      const found = await client.discovery(new URL(issuer), clientId, undefined, client.None(), {
        timeout: TIMEOUT_SECONDS,
        execute: isLoopback(issuer) ? [client.allowInsecureRequests] : [],
      });
      return found.serverMetadata();
    } catch (error) {
      this.#components.logger.warn(
        { reason: reasonOf(error), issuer },
        "Failed to reach the OpenID provider",
      );
      throw this.#unavailable();
    }
  }

  #toMeshError(error: unknown, client: Client): MeshError {
    if (error instanceof MeshError) return error;
    if (error instanceof client.AuthorizationResponseError || error instanceof client.ResponseBodyError) {
      // A code such as `access_denied` (RFC 6749 sections 4.1.2.1 and 5.2). The provider's own message goes only to the log.
      const code = error.error.replaceAll(/[^a-z_]/g, "").slice(0, 40);
      this.#components.logger.info({ reason: reasonOf(error) }, "The OpenID provider refused a login");
      return new MeshError("UNAUTHENTICATED", `${this.#options.label} refused the login: ${code}`);
    }
    this.#components.logger.warn({ reason: reasonOf(error) }, "A login through the OpenID provider failed");
    const isUnreachable =
      (error instanceof TypeError && error.message === "fetch failed") ||
      (error instanceof client.ClientError && error.code === "OAUTH_TIMEOUT");
    if (isUnreachable) return this.#unavailable();
    return new MeshError("UNAUTHENTICATED", `${this.#options.label} sent an invalid response`);
  }

  #unavailable(): MeshError {
    const message = `${this.#options.label} cannot be reached from this node: log in with your password`;
    return new MeshError("UNAVAILABLE", message);
  }
}

/** Summarizes an error for the log. The library's errors contain requests and responses, including codes. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause instanceof Error ? `: ${describeNetworkError(error.cause)}` : "";
  return `${error.name}: ${error.message}${cause}`;
}

/**
 * Sends the client secret by a method that the provider supports; Basic is the default (RFC 8414). Basic credentials are
 * form-encoded (RFC 6749 section 2.3.1), but many providers do not decode them, so `-`, `.` and `_` must stay unescaped.
 */
function withSecret(client: Client, secret: string): ClientAuth {
  const post = client.ClientSecretPost(secret);
  return (server, metadata, body, headers) => {
    const methods = server.token_endpoint_auth_methods_supported ?? ["client_secret_basic"];
    if (!methods.includes("client_secret_basic")) return post(server, metadata, body, headers);
    const credentials = `${formEncoded(metadata.client_id)}:${formEncoded(secret)}`;
    headers.set("authorization", `Basic ${Buffer.from(credentials).toString("base64")}`);
  };
}

/** `application/x-www-form-urlencoded` as in the URL Standard. The library's encoder also escapes `-`, `.` and `_`. */
function formEncoded(text: string): string {
  return new URLSearchParams([["", text]]).toString().slice(1);
}
