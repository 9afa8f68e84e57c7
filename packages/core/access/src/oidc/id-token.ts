import { hash } from "node:crypto";
import { parseJson } from "@pi-controller/schema";
import { inDomain, type StatementOf } from "@pi-controller/trust";
import { createLocalJWKSet } from "jose/jwks/local";
import { createRemoteJWKSet } from "jose/jwks/remote";
import { compactVerify } from "jose/jws/compact/verify";
import * as z from "zod";
import { invalidToken } from "../tokens/jws.ts";

export type TrustedProvider = StatementOf<"oidc-provider">;

/** Leaves room for our own claims in a token of 4,096 characters. */
export const MAX_ID_TOKEN_LENGTH = 2_048;

const idTokenSchema = z.looseObject({
  iss: z.string(),
  sub: z.string(),
  aud: z.union([z.array(z.string()), z.string().transform((audience) => [audience])]),
  azp: z.string().optional(),
  nonce: z.string(),
  iat: z.number(),
});
type IdToken = z.infer<typeof idTokenSchema>;

const rolesSchema = z.union([z.array(z.string()), z.string().transform((role) => [role])]);

/** The roles that an ID token's claim names; none if it is missing or malformed. */
export function rolesInClaim(claim: unknown): readonly string[] {
  return rolesSchema.safeParse(claim).data ?? [];
}

/** In place of an `acr` value: the provider asks everybody for a second factor, but does not say so in its tokens. */
const ALWAYS = "always";
/** The methods of RFC 8176, by the factor that they prove: knowledge, possession or biometrics. */
const FACTORS = [
  ["pwd", "pin"],
  ["otp", "hwk", "swk", "sc", "sms", "tel"],
  ["face", "fpt", "iris", "retina", "vbm"],
];

/**
 * Whether an ID token says that its user passed a second factor.
 *
 * @param acr the value of that claim with which this provider says so. Unlike those of `amr`, they are not standardized
 */
export function provesSecondFactor(
  claims: Readonly<Record<string, unknown>>,
  acr: string | undefined,
): boolean {
  if (acr !== undefined && (acr === ALWAYS || acr === claims["acr"])) return true;
  const methods = z.array(z.string()).safeParse(claims["amr"]).data ?? [];
  const usesAny = (kind: readonly string[]) => methods.some((method) => kind.includes(method));
  return methods.includes("mfa") || FACTORS.filter(usesAny).length >= 2;
}

/** Asks the provider for a login of the last five minutes, with a second factor (OpenID Connect Core section 3.1.2.1). */
export function secondFactorParameters(acr: string | undefined): Record<string, string> {
  return { max_age: "300", ...(acr !== undefined && acr !== ALWAYS && { acr_values: acr }) };
}

/** The nonce of a login. The provider signs it, which binds the ID token to one node and one login key. */
export function loginNonce(providerId: string, node: string, loginKey: string): string {
  return hash("sha256", inDomain("oidc nonce", `${providerId} ${node} ${loginKey}`), "base64url");
}

interface Expected {
  readonly provider: TrustedProvider;
  readonly nonce: string;
  /** Whether to accept only the keys in the provider's statement, and never to fetch newer ones. */
  readonly offline: boolean;
}

/**
 * Verifies the ID token of a login on another node. Its `exp` is ignored, because that limits the time for logging in, not the
 * login itself (OpenID Connect Core section 2).
 *
 * @throws MeshError UNAUTHENTICATED
 */
export async function verifyIdToken(text: string, expected: Expected): Promise<IdToken> {
  const { provider, nonce } = expected;
  const payload = await verifySignature(text, expected);
  const { data: token } = idTokenSchema.safeParse(parseJson(new TextDecoder().decode(payload)));
  const { clientId, issuer } = provider;
  if (token?.iss !== issuer || !token.aud.includes(clientId) || (token.azp ?? clientId) !== clientId) {
    throw invalidToken("its ID token was not issued for this mesh");
  }
  if (token.nonce !== nonce) throw invalidToken("its ID token belongs to another login");
  return token;
}

/** The providers' current keys, fetched on demand. An entry lives as long as its statement. */
const fetchedKeys = new WeakMap<TrustedProvider, ReturnType<typeof createRemoteJWKSet>>();
/** The timeout is well within the deadline of a request. */
const FETCH_OPTIONS = { timeoutDuration: 3_000, cacheMaxAge: 60 * 60_000 };

/** @returns the token's payload; undefined if this key has not signed it */
export async function verifyWithKey(
  text: string,
  key: TrustedProvider["keys"][number],
): Promise<Uint8Array | undefined> {
  return (await compactVerify(text, createLocalJWKSet({ keys: [key] })).catch(() => undefined))?.payload;
}

/** @returns the token's payload */
async function verifySignature(text: string, { offline, provider }: Expected): Promise<Uint8Array> {
  // One key at a time, because a provider may omit or reuse key ids.
  for (const key of provider.keys) {
    const payload = await verifyWithKey(text, key);
    if (payload !== undefined) return payload;
  }
  const unknownKey = invalidToken(
    "its ID token is not signed with a known key. If the provider has new keys, an admin must run `pictl users oidc-providers trust` again",
  );
  if (offline) throw unknownKey;
  const keys = fetchedKeys.get(provider) ?? createRemoteJWKSet(new URL(provider.jwksUri), FETCH_OPTIONS);
  fetchedKeys.set(provider, keys);
  const verified = await compactVerify(text, keys).catch(() => Promise.reject(unknownKey));
  return verified.payload;
}
