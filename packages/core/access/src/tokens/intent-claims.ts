import { decodeJwt } from "jose";
import * as z from "zod";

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
  cred: z.string(),
  /** The id of the OpenID provider, for such a login. */
  provider: z.string().optional(),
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
