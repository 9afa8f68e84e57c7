// A secret as backups and replacements get it: sealed to the emergency kit and the authority.
import { defineCollection } from "@pi-controller/document";
import type { Unsubscribe } from "@pi-controller/runtime";
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

/** What a sealed copy contains. */
export interface Plaintext {
  /** The name by which backup parts refer to it. */
  readonly digest: string;
  /** Only the share of a job's secrets from 0.4.0 has pieces. */
  readonly piece?: number | undefined;
  /** At most 44 KiB. For more, see `sealed-data.ts`. */
  readonly content: Uint8Array;
}

export const sealedCopySchema = z.object({
  /** The name of its backup part. */
  part: z.string().max(64),
  digest: sha256Schema,
  piece: z.int().nonnegative().exactOptional(),
  /** Encrypted with a random key. */
  content: z.string(),
  /** The public keys of the kits that open `keyForKits`, or those of the admins while the mesh has no kit. */
  kits: z.array(z.string().max(200)).max(8),
  /** The key as an age file. Null if `kits` is empty. */
  keyForKits: z.string().max(4_096).nullable(),
  keyForAuthority: z.object({ encapsulated: z.string().max(64), sealed: z.string().max(128) }),
  /** The holder's, by which it notices a change. Copies of 0.4.0 have none. */
  signature: z.base64().max(128).exactOptional(),
});
export type SealedCopy = z.infer<typeof sealedCopySchema>;

/** In the holder's own document, by `keyOfCopy`. */
export const sealedCopiesCollection = defineCollection({
  // Stored documents have this name, also those of nodes that will never run again.
  name: "escrow",
  // Holders seal the restored secrets afresh.
  backup: { omitted: "derived" },
  schema: sealedCopySchema,
});

export function keyOfCopy({ digest, piece }: Pick<Plaintext, "digest" | "piece">): string {
  return piece === undefined ? digest : `${digest}.${piece}`;
}

/** The two recipients of every secret that are no nodes: the emergency kit and the authority. */
export interface RecoveryKeys {
  /** See `SealedCopy.kits`. */
  kits(): readonly string[];
  /** Calls back when `kits` may have changed. */
  observe(listener: () => void): Unsubscribe;
  /** Encrypts a copy's key for the present kits and the authority. @param subject the copy's `keyOfCopy` */
  wrap(
    key: Uint8Array,
    subject: string,
  ): Promise<Pick<SealedCopy, "keyForAuthority" | "keyForKits" | "kits">>;
}

export const openedSecretSchema = z.object({
  digest: sha256Schema,
  piece: z.int().nonnegative().optional(),
  /** Plaintext in base64. Null in a trial restore, which only sees that the copy is sealed to the backup's kit. */
  content: z.string().nullable(),
});
/** Any member can publish a copy under any digest, so check the content against the digest. Store it only encrypted. */
export type OpenedSecret = z.infer<typeof openedSecretSchema>;

/** What a trial restore uses in place of a secret. */
export const PLACEHOLDER = "trial-restore";
