// How secrets take part in backups. A part saves only the digest that its record names. Each node that holds the secret
// publishes a copy that only the emergency kit or the mesh's authority opens; see `escrow` in the backups feature.
import type { Unsubscribe } from "@pi-controller/runtime";
import { parseJson, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

/** A secret that this node holds, or one piece of a secret that is split among nodes. */
export interface HeldSecret {
  /** It must cover a secret salt, and change whenever the content does. */
  readonly digest: string;
  readonly piece?: number | undefined;
  /** At most 44 KiB. For more, see `escrowed-key.ts`. */
  readonly content: Uint8Array;
}

/** The secrets of a backup part. */
export interface PartSecrets<Saved> {
  /** Must load nothing while the feature is unused. @throws MeshError UNAVAILABLE if that is not known yet */
  held(): Promise<readonly HeldSecret[]>;
  /** Calls back when the result of `held` may have changed. */
  observe(listener: () => void): Unsubscribe;
  /** The digests of the secrets that restoring this data takes. */
  neededBy(saved: Saved): readonly string[];
  /** Names the secrets that a user has to change after a theft. By default, the part's description stands for them. */
  namesIn?(saved: Saved): readonly string[];
}

const openedSecretSchema = z.object({
  digest: sha256Schema,
  piece: z.int().nonnegative().optional(),
  /** Plaintext in base64. Null in a trial restore, which only sees that the copy is sealed to the backup's kit. */
  content: z.string().nullable(),
});
/** Any member can publish a copy under any digest, so check the content against the digest. Store it only encrypted. */
export type OpenedSecret = z.infer<typeof openedSecretSchema>;
export const openedSecretsSchema = z.array(openedSecretSchema);

/** Data in a part that is encrypted with an escrowed key. */
export const sealedDataSchema = z.object({ keyDigest: sha256Schema, ciphertext: z.string() });
export type SealedData = z.infer<typeof sealedDataSchema>;

/** What a trial restore uses in place of a secret. */
export const PLACEHOLDER = "trial-restore";

/**
 * Finds the genuine copy of a secret that was handed in as JSON.
 *
 * @returns null in a trial restore, if the backup has a copy; undefined if it has none
 */
export function findSecret<Secret>(
  secrets: readonly OpenedSecret[] | undefined,
  digest: string | undefined,
  { digestOf, schema }: { readonly schema: z.ZodType<Secret>; readonly digestOf: (secret: Secret) => string },
): Secret | null | undefined {
  for (const { content } of secrets?.filter((each) => each.digest === digest) ?? []) {
    if (content === null) return null;
    const { data } = schema.safeParse(parseJson(Buffer.from(content, "base64").toString()));
    if (data !== undefined && digestOf(data) === digest) return data;
  }
  return undefined;
}
