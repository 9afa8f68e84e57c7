import type { CallContext } from "@pi-controller/procedures";
import {
  type AuthorityKey,
  fromBase64Url,
  inDomain,
  SIGNATURE_BYTES,
  type Trust,
  toBase64Url,
  verifySignature,
} from "@pi-controller/trust";

const DOMAIN = "backup kit";

/**
 * Signs the emergency kit with the mesh's own key. Unlike a user's signature, that outlasts passwords, logins and nodes, as a
 * kit on paper must.
 */
export interface KitAuthority {
  /** @throws MeshError UNAUTHENTICATED for a wrong password, PERMISSION_DENIED if the user is not an admin */
  sign(digest: string, password: string, context: CallContext): Promise<string>;
  isSigned(signature: string, digest: string): Promise<boolean>;
}

export interface KitAuthorityComponents {
  readonly trust: Pick<Trust, "view">;
  /** Unseals the mesh's key with an admin's password, and signs with it. */
  readonly signAsMesh: (bytes: Uint8Array, password: string, context: CallContext) => Promise<Uint8Array>;
}

export function kitAuthority({ signAsMesh, trust }: KitAuthorityComponents): KitAuthority {
  return {
    sign: async (digest, password, context) =>
      toBase64Url(await signAsMesh(inDomain(DOMAIN, digest), password, context)),
    async isSigned(signature, digest) {
      const bytes = fromBase64Url(signature, SIGNATURE_BYTES);
      return bytes !== undefined && verifySignature(trust.view.authority, inDomain(DOMAIN, digest), bytes);
    },
  };
}

/** Like `KitAuthority.sign`, with a key that is already unsealed. */
export function signKit(authority: Pick<AuthorityKey, "sign">, digest: string): string {
  return toBase64Url(authority.sign(inDomain(DOMAIN, digest)));
}
