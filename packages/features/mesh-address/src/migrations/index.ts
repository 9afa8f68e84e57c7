import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withUnsignedDeletions } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";

const name = "mesh-address";

/** The signature did not cover the site. Without it, the address would move to the main site. */
const source = formerSource(
  name,
  () => z.object({ address: z.string(), site: z.string().optional(), signature: z.string() }),
  ({ signature, ...content }) => ({
    name,
    key: "mesh",
    content,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "mesh address", address: content.address })),
  }),
);

export const formerAddress: Formerly = {
  sources: withUnsignedDeletions(source, () => name),
  backup: (saved) => ({ resources: [saved] }),
};
