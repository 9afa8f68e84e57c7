import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { uploads } from "../contract/index.ts";
import { idOf } from "../records.ts";

function recordSchema() {
  const { digest, exposedPorts, name, ...upload } = uploads.spec.shape;
  return z.object({
    name,
    digest,
    changedAt: timestampSchema,
    upload: z.object(upload).nullable(),
    /** They were not signed, so an invalid list must not invalidate the record. */
    exposedPorts: exposedPorts.catch([]),
    signature: z.string(),
  });
}

const images = formerSource("images", recordSchema, ({ exposedPorts, signature, ...signed }) => {
  const { changedAt, digest, name, upload } = signed;
  return {
    name: uploads.nameOf(signed),
    key: idOf(signed),
    changedAt,
    changedBy: upload?.by ?? "",
    signature,
    digest: hash("sha256", canonicalJson({ kind: "container image", ...signed })),
    content: upload && { name, digest, ...upload, exposedPorts },
  };
});

export const formerImages: Formerly = { sources: [images], backup: (resources) => ({ resources }) };
