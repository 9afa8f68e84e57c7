import { MeshError, nodeIdSchema } from "@pi-controller/schema";
import {
  fromBase64Url,
  publicKeyFromRaw,
  type SigningKey,
  type TrustView,
  toBase64Url,
  userIdSchema,
  utf8,
} from "@pi-controller/trust";
import { jwtVerify } from "jose/jwt/verify";
import * as z from "zod";

/** The only algorithm that is signed or accepted (RFC 8037). */
export const JWS_ALGORITHM = "EdDSA";

/** The `typ` header, which keeps one kind of token from being accepted as another (RFC 8725 section 3.11). */
export const ACCESS_TYPE = "pi-access+jwt";
export const STOP_PASS_TYPE = "pi-stop+jwt";
export const EVIDENCE_TYPE = "pi-evidence+jwt";
export const INTENT_TYPE = "pi-intent+jwt";
export const DELEGATION_TYPE = "pi-delegation+jwt";

/**
 * Builds a compact JWS (RFC 7515 section 7.1). It uses no library, because this code may ask for a signature but cannot read
 * the key. The signed text begins unlike any other text that the key signs.
 *
 * @param kid the key's id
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

/** The error for a token that was refused. It has no cause, because that would contain the token. */
export function invalidToken(reason: string): MeshError {
  return new MeshError("UNAUTHENTICATED", `The token is not valid: ${reason}`);
}

const delegationSchema = z.object({
  sub: userIdSchema,
  iss: z.string(),
  /** The node that may act for the user. */
  node: nodeIdSchema,
  /** Versions of the user's statements when they signed it: see `loginHolds`. */
  userVersion: z.int(),
  credentialVersion: z.int(),
  /** See `secondFactorHolds`. */
  secondFactorVersion: z.int().optional(),
  /** Seconds since 1970, as in every JWT (RFC 7519 section 4.1.4). */
  exp: z.int(),
});
export type Delegation = z.infer<typeof delegationSchema>;

/**
 * Signs a user's permission for one node to act for them, while their key is unsealed. A stolen node can therefore act only for
 * users who have logged in on it.
 */
export function signDelegation(delegation: Delegation, key: SigningKey): string {
  return signCompact({ typ: DELEGATION_TYPE, kid: delegation.sub }, delegation, key);
}

/**
 * Verifies a delegation.
 *
 * @param user the expected signer
 * @throws errors of jose and zod if it is invalid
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
