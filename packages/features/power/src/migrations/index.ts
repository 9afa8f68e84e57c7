import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withUnsignedDeletions } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";

const source = formerSource(
  "power-protections",
  () => z.object({ node: z.string(), reason: z.string(), signature: z.string() }),
  ({ signature, ...content }) => ({
    name: content.node,
    content,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "power protection", ...content })),
  }),
);

export const formerProtections: Formerly = {
  sources: withUnsignedDeletions(source, (node) => node),
  backup(saved) {
    const { data } = z.array(z.looseObject({ node: z.string(), name: z.string() })).safeParse(saved);
    return (
      data && { resources: data, nodeNames: Object.fromEntries(data.map(({ name, node }) => [node, name])) }
    );
  },
};
