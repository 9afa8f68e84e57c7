import { createHash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import * as z from "zod";
import { type PeerPackage, peerPackageSchema } from "../contract/index.ts";

/** Maps a version to its file: key `peer-packages/<version>/<architecture>` of the mesh document. */
export const packageRecordSchema = peerPackageSchema.extend({
  /** The user's signature over `packageDigest`. It is needed because any member can write a record. */
  signature: z.string().max(4_096),
});
export type PackageRecord = z.infer<typeof packageRecordSchema>;

export const packagesCollection = defineCollection({
  name: "peer-packages",
  backup: { omitted: "program" },
  schema: packageRecordSchema,
});

export type SignedPackage = Pick<PeerPackage, "version" | "architecture" | "sha256" | "bytes">;

export function packageKey({ version, architecture }: Pick<PeerPackage, "version" | "architecture">): string {
  return `${version}/${architecture}`;
}

/** Binds a file to a version, and nothing else. @returns the SHA-256 that the user signs, in hexadecimal */
export function packageDigest({ version, architecture, sha256, bytes }: SignedPackage): string {
  const signed = canonicalJson({ kind: "peer-package", version, architecture, sha256, bytes });
  return createHash("sha256").update(signed).digest("hex");
}
