import { decodeJwt } from "jose/jwt/decode";
import * as z from "zod";

/** A user can list any text as a kept signature. A longer id would not fit into the list that their removal has to publish. */
const credentialId = z.string().max(64);

const claimsSchema = z.object({
  /** The mesh's id. */
  iss: z.string(),
  /** The user's id. */
  sub: z.string(),
  /** Unix time in seconds. */
  iat: z.number(),
  /** The node on which it was signed. */
  node: z.string(),
  /** The kind of login, and its id. */
  via: z.string(),
  cred: credentialId,
  /** The id of the OpenID provider and its ID token, for such a login. */
  provider: credentialId.optional(),
  idToken: z.string().optional(),
  digest: z.string(),
});
export type IntentClaims = z.infer<typeof claimsSchema>;

/** Reads what a signature says about itself, without verifying it. @returns undefined if it is malformed */
export function readClaims(signature: string): IntentClaims | undefined {
  try {
    return claimsSchema.parse(decodeJwt(signature));
  } catch {
    return undefined;
  }
}

export function dependsOnPassword({ via }: IntentClaims): boolean {
  return via === "session" || via === "oidc";
}

const versionsSchema = z.object({ userVersion: z.int(), credentialVersion: z.int() });

/** Reads the account's versions at the password or OpenID login behind a signature, without verifying them. */
export function readLoginVersions(signature: string): z.infer<typeof versionsSchema> | undefined {
  try {
    const claims = decodeJwt(signature);
    const delegation = claims["del"];
    return versionsSchema.parse(typeof delegation === "string" ? decodeJwt(delegation) : claims);
  } catch {
    return undefined;
  }
}
