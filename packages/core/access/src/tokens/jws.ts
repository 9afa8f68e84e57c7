import { nodeIdSchema } from "@pi-controller/schema";
import {
  fromBase64Url,
  publicKeyFromRaw,
  type SigningKey,
  type TrustView,
  toBase64Url,
  userIdSchema,
  utf8,
} from "@pi-controller/trust";
import { jwtVerify } from "jose";
import * as z from "zod";

/** The one algorithm that is ever made or taken (RFC 8037): what else a header asks for is refused. */
export const JWS_ALGORITHM = "EdDSA";

/** What a JWS is for, in its header (RFC 8725 section 3.11): one kind is never taken for another. */
export const ACCESS_TYPE = "pi-access+jwt";
export const STOP_PASS_TYPE = "pi-stop+jwt";
export const EVIDENCE_TYPE = "pi-evidence+jwt";
export const INTENT_TYPE = "pi-intent+jwt";
export const DELEGATION_TYPE = "pi-delegation+jwt";

/**
 * Makes a JWS in compact form (RFC 7515 section 7.1). By hand, since the key stays with its owner: this code
 * can have something signed, and no more. What it signs begins as no other kind of signed text does.
 *
 * @param kid names the key
 */
export function signCompact(
  header: { readonly typ: string; readonly kid: string },
  payload: object,
  key: Pick<SigningKey, "sign">,
): string {
  const text = [{ alg: JWS_ALGORITHM, ...header }, payload]
    .map((part) => toBase64Url(utf8(JSON.stringify(part))))
    .join(".");
  return `${text}.${toBase64Url(key.sign(utf8(text)))}`;
}

const delegationSchema = z.object({
  sub: userIdSchema,
  iss: z.string(),
  /** The node that may speak for the user. */
  node: nodeIdSchema,
  /** Versions of the user's statements when they signed it: see `loginHolds`. */
  userVersion: z.int(),
  credentialVersion: z.int(),
  /** Seconds since 1970, as in every JWT (RFC 7519 section 4.1.4). */
  exp: z.int(),
});
export type Delegation = z.infer<typeof delegationSchema>;

/**
 * Signs, in the moment in which a user's key is unsealed, that a node may speak for them. That is why a stolen node
 * can speak for those alone who have logged in on it.
 */
export function signDelegation(delegation: Delegation, key: SigningKey): string {
  return signCompact({ typ: DELEGATION_TYPE, kid: delegation.sub }, delegation, key);
}

/**
 * Reads a delegation.
 *
 * @param user who must have signed it
 * @throws errors of jose and zod when it is not good
 */
export async function verifyDelegation(
  text: string,
  user: { readonly id: string; readonly signingKey: string },
  view: Pick<TrustView, "meshId">,
  nowMs: number,
): Promise<Delegation> {
  const raw = fromBase64Url(user.signingKey, 32);
  if (raw === undefined) throw new TypeError("The user has no key");
  const { payload } = await jwtVerify(text, publicKeyFromRaw(raw), {
    algorithms: [JWS_ALGORITHM],
    typ: DELEGATION_TYPE,
    issuer: view.meshId,
    subject: user.id,
    requiredClaims: ["exp"],
    currentDate: new Date(nowMs),
  });
  return delegationSchema.parse(payload);
}
