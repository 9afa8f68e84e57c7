// For secret data that is too large for the escrow: the part saves the ciphertext, and only the key is escrowed.
import { hash } from "node:crypto";
import { errorCode } from "@pi-controller/runtime";
import { deriveKey, seal, unseal } from "@pi-controller/trust/crypto";
import type { HeldSecret, OpenedSecret, SealedData } from "./escrow.ts";

const PURPOSE = "escrowed data";

/** @param secret random bytes. @returns a key for `sealData`, which `PartSecrets.held` has to list */
export function escrowedKey(secret: Uint8Array): HeldSecret {
  const content = deriveKey(secret, PURPOSE);
  return { digest: hash("sha256", content), content };
}

export function sealData(key: HeldSecret, data: Uint8Array): SealedData {
  return { keyDigest: key.digest, ciphertext: seal(key.content, data, PURPOSE) };
}

/** @returns null in a trial restore, if the backup has the key; undefined if the key is missing or the data is damaged */
export function openData(
  secrets: readonly OpenedSecret[] | undefined,
  { ciphertext, keyDigest }: SealedData,
): Buffer | null | undefined {
  for (const { content } of secrets?.filter(({ digest }) => digest === keyDigest) ?? []) {
    if (content === null) return null;
    const key = Buffer.from(content, "base64");
    try {
      if (key.byteLength === 32 && hash("sha256", key) === keyDigest)
        return Buffer.from(unseal(key, ciphertext, PURPOSE));
    } catch (error) {
      if (errorCode(error) !== "DATA_LOSS") throw error;
    }
  }
  return undefined;
}
