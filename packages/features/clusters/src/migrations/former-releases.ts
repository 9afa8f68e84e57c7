import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";
import { releaseFileSchema } from "../contract/k3s-release.ts";

/** The signature did not cover the size, which only a transfer uses, nor who added the file and how. */
const files = formerSource(
  "k3s-releases",
  () => releaseFileSchema.extend({ signature: z.string() }),
  ({ addedAt, addedBy, bytes, fileName, sha256, signature, source, version }) => ({
    name: `${version}/${fileName}`,
    changedAt: addedAt,
    changedBy: addedBy,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "k3s-release", version, fileName, sha256 })),
    content: { version, fileName, sha256, bytes, source },
  }),
);

export const formerReleases: Formerly = { sources: [files], endedWithAuthor: true, endedWithRecord: true };
