// The file in a release folder that tells nodes about the release. Installed nodes read it for years, so only add fields.
import { comparePackageVersions, packageVersionSchema } from "@pi-controller/hosts/contract";
import { MeshError, parseJson, sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_PACKAGE_BYTES, releaseChangesSchema } from "../contract/index.ts";
import { isSignedBy, MAX_SIGNATURES } from "./key-chain.ts";
import type { CurrentKeys } from "./publisher-keys.ts";

export const DESCRIPTION_FILE = "update.json";
/** The file has to fit in one record of a document. */
export const MAX_DESCRIPTION_BYTES = 60 * 1024;

/** Text and signatures share a file, so that no cache can combine those of different releases. */
export const signedDescriptionSchema = z.object({
  description: z.string(),
  /** Detached OpenPGP signatures of `description`. One valid signature is enough. */
  signatures: z.array(z.string()).max(MAX_SIGNATURES),
  /** The number of lists in `keys.json`. It needs no signature, because it only tells nodes when to download that file. */
  keyListCount: z.int().optional(),
});
export type SignedDescription = z.infer<typeof signedDescriptionSchema>;

export const descriptionSchema = z.object({
  /** The same key also signs other files. */
  kind: z.literal("pi-controller release"),
  version: packageVersionSchema,
  publishedAt: timestampSchema,
  packages: z.array(
    z.object({
      /** Later releases may have architectures that this one does not know. */
      architecture: z.string(),
      /** A file beside the description. */
      name: z.string().regex(/^\w[\w.+~-]{0,199}$/),
      sha256: sha256Schema,
      bytes: z.int().positive().max(MAX_PACKAGE_BYTES),
    }),
  ),
  /** Newest first. */
  changes: z.array(releaseChangesSchema),
});
export type ReleaseDescription = z.infer<typeof descriptionSchema>;

/** Orders releases, oldest first. The version decides, so that a wrong clock at the publisher blocks no later release. */
export function compareReleases(one: ReleaseDescription, other: ReleaseDescription): number {
  return (
    comparePackageVersions(one.version, other.version) ||
    Date.parse(one.publishedAt) - Date.parse(other.publishedAt)
  );
}

/** @throws MeshError UNAVAILABLE if the text is something else, such as the page of a captive portal */
export function parseSignedDescription(text: string): SignedDescription {
  const { data } = signedDescriptionSchema.safeParse(parseJson(text));
  if (data !== undefined) return data;
  throw new MeshError(
    "UNAVAILABLE",
    `The response is not a release's ${DESCRIPTION_FILE}. Check the address, and whether the network asks for a login`,
  );
}

/** Verifies the signature before it reads the description. @throws MeshError DATA_LOSS */
export async function openDescription(
  { description, signatures }: SignedDescription,
  { chain, releaseKey }: CurrentKeys,
): Promise<ReleaseDescription> {
  if (!(await isSignedBy(releaseKey, description, signatures))) {
    for (const { releaseKey: former } of chain) {
      if (await isSignedBy(former, description, signatures))
        refuse(
          `The release is signed with the key ${former.fingerprint}, which its publisher has replaced. It is an outdated copy, or forged`,
        );
    }
    refuse(
      `The release is not signed with the key ${releaseKey.fingerprint}. It was changed, or comes from another publisher`,
    );
  }
  const release =
    descriptionSchema.safeParse(parseJson(description)).data ??
    refuse("This version cannot read the release's description. Upload its packages by hand");
  if (Date.parse(release.publishedAt) > (chain.at(-1)?.expiresAtMs ?? Number.POSITIVE_INFINITY))
    refuse(`The release was published after its key ${releaseKey.fingerprint} had expired`);
  return release;
}

function refuse(message: string): never {
  throw new MeshError("DATA_LOSS", message);
}
