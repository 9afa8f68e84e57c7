import type { BackupAuthority } from "@pi-controller/backups";
import {
  type AuthorityKey,
  fromBase64Url,
  inDomain,
  SIGNATURE_BYTES,
  toBase64Url,
  verifySignature,
} from "@pi-controller/trust";
import type { Member } from "../../member/feature-context.ts";

const DOMAIN = "backup kit";

/** The authority of the mesh decides on its emergency kit. */
export function kitAuthority({ security, trust }: Pick<Member, "security" | "trust">): BackupAuthority {
  return {
    sign: async (digest, password, context) =>
      toBase64Url(await security.signAsMesh(inDomain(DOMAIN, digest), password, context)),
    async isSigned(signature, digest) {
      const bytes = fromBase64Url(signature, SIGNATURE_BYTES);
      return bytes !== undefined && verifySignature(trust.view.authority, inDomain(DOMAIN, digest), bytes);
    },
  };
}

/** As `BackupAuthority.sign`, where the authority is unsealed already. */
export function signKit(authority: Pick<AuthorityKey, "sign">, digest: string): string {
  return toBase64Url(authority.sign(inDomain(DOMAIN, digest)));
}
