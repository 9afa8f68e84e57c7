import * as z from "zod";

/** Why a user's signature on a record is not valid, or no longer valid. */
export const signatureProblemSchema = z.enum([
  /** The node on which it was made is no longer a member. */
  "node-removed",
  /** The signer was disabled or deleted. After a theft, enabling them again does not change this. */
  "user-removed",
  /** The signer no longer has the rights that the record needs. */
  "right-lost",
  /** It is authentic, but the API token, client certificate or OpenID provider behind it was revoked. */
  "credential-revoked",
  /** Its API token or client certificate no longer exists, so it cannot be checked. */
  "credential-unknown",
  /** The signer's password was changed without keeping it, or they were disabled for a while. */
  "login-ended",
  /** It is malformed or forged, or for another record. */
  "invalid",
]);
export type SignatureProblem = z.infer<typeof signatureProblemSchema>;
