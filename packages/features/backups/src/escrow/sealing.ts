import { randomBytes } from "node:crypto";
import type { HeldSecret } from "@pi-controller/feature/escrow";
import { sealToAuthority } from "@pi-controller/trust/authority-box";
import { seal } from "@pi-controller/trust/crypto";
import { encrypt } from "../format/age.ts";
import { keyOf, type SealedSecret } from "./records.ts";

/** Encrypts a part's secret so that each of the kits, and the authority, can open it. The recipients are public keys. */
export async function sealSecret(
  part: string,
  secret: HeldSecret,
  { authority, kits }: { readonly authority: Uint8Array; readonly kits: readonly string[] },
): Promise<SealedSecret> {
  const { content, digest, piece } = secret;
  const key = randomBytes(32);
  return {
    part,
    digest,
    ...(piece !== undefined && { piece }),
    content: seal(key, content, keyOf(secret)),
    kits: [...kits],
    keyForKits: kits.length === 0 ? null : await encrypt(key, kits),
    keyForAuthority: await sealToAuthority(authority, key, keyOf(secret)),
  };
}
