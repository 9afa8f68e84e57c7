// For secret data that is too large for a sealed copy: the backup part saves the ciphertext, and the copy has only the key.
import { hash } from "node:crypto";
import { errorCode } from "@pi-controller/runtime";
import { sha256Schema } from "@pi-controller/schema";
import { deriveKey, seal, unseal } from "@pi-controller/trust/crypto";
import * as z from "zod";
import type { OpenedSecret, Plaintext } from "./sealed-copy.ts";

/** Stored backups were encrypted with this text. */
const PURPOSE = "escrowed data";

export const sealedDataSchema = z.object({ keyDigest: sha256Schema, ciphertext: z.string() });
export type SealedData = z.infer<typeof sealedDataSchema>;

/** @param secret random text. @returns a key for `sealData`, of which the backup needs a sealed copy */
export function dataKeyOf(secret: string): Plaintext {
  const content = deriveKey(Buffer.from(secret), PURPOSE);
  return { digest: hash("sha256", content), content };
}

export function sealData(key: Plaintext, data: Uint8Array): SealedData {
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
