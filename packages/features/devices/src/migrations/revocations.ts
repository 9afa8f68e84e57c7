// Release 0.4.0 kept the revocations of report URLs in a collection of their own, with the time that they reach as their version.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const source = formerSource(
  "report-url-revocations",
  () =>
    z.object({
      device: z.string().max(64),
      name: z.string().max(256),
      version: z.int().nonnegative(),
      savedAt: timestampSchema,
      signature: z.string().max(8_192),
    }),
  ({ device, name, savedAt, signature, version }) => ({
    key: device,
    name: `${device}/${name}`,
    version,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "report URL revocation", device, name, savedAt, version })),
    changedAt: savedAt,
    content: { device, name, upToMs: version },
  }),
);

export const formerRevocations: Formerly = { sources: [source] };
