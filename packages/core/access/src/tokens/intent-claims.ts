import { decodeJwt } from "jose";
import * as z from "zod";

const claimsSchema = z.object({
  /** The user's id. */
  sub: z.string(),
  /** Unix time in seconds. */
  iat: z.number(),
  /** The node on which it was signed. */
  node: z.string(),
  /** The kind of login, and its id. */
  via: z.string(),
  cred: z.string(),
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
