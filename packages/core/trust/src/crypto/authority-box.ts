// Boxes that any node can seal, and only an admin's password opens. The authority's Ed25519 key serves as an X25519 key.
import { ed25519 } from "@noble/curves/ed25519.js";
import type { Box } from "../statements/statements.ts";
import { boxKey, sealTo } from "./box.ts";

/** Stored boxes were sealed with this text. */
const PURPOSE = "escrow";

/** @param authority its public key. @throws MeshError as `sealTo` */
export function sealToAuthority(authority: Uint8Array, plaintext: Uint8Array, subject: string): Promise<Box> {
  return sealTo(ed25519.utils.toMontgomery(authority), plaintext, { purpose: PURPOSE, subject });
}

/** @param seed the authority's. @throws MeshError DATA_LOSS if the box is for another authority or subject */
export async function openAsAuthority(seed: Uint8Array, box: Box, subject: string): Promise<Uint8Array> {
  const privateKey = ed25519.utils.toMontgomerySecret(seed);
  try {
    return await boxKey(privateKey).open(box, { purpose: PURPOSE, subject });
  } finally {
    privateKey.fill(0);
  }
}
