// Up to 0.4.0, packages and the mesh's version were signed without a version, and deleted without a trace.
import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { Formerly, ResourceStore } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";
import { peerPackageSchema } from "../contract/index.ts";

const ended = { endedWithAuthor: true, endedWithRecord: true };

const packages = formerSource(
  "peer-packages",
  () => peerPackageSchema.extend({ signature: z.string() }),
  ({ addedAt, addedBy, signature, ...content }) => ({
    name: `${content.version}/${content.architecture}`,
    changedAt: addedAt,
    changedBy: addedBy,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "peer-package", ...content })),
    content,
  }),
);
export const formerPackages: Formerly = { sources: [packages], ...ended };

const version = formerSource(
  "mesh-version",
  () => z.object({ version: z.string(), consent: z.string(), signature: z.string() }),
  ({ signature, ...signed }) => ({
    name: "mesh-version",
    key: "mesh",
    signature,
    digest: hash("sha256", canonicalJson({ kind: "version of the mesh", ...signed })),
    content: { version: signed.version },
  }),
);
export const formerVersion: Formerly = { sources: [version], ...ended };

/** In each node's own document: the consents that it has seen end. Turning catching up on gave a new one. */
const withdrawnCollection = defineCollection({
  name: "withdrawn-mesh-versions",
  backup: { omitted: "program" },
  schema: z.object({ consents: z.array(z.string()) }),
});

/** Whether the mesh's version is an old record that a member has put back after catching up was turned off. */
export function wasWithdrawn({ context, log }: Pick<ResourceStore<object>, "context" | "log">): boolean {
  const record = log.headsOf({ id: "mesh-version", part: "" })[0]?.record;
  if (record === undefined || !("former" in record)) return false;
  const consent = String(record.former["consent"]);
  return context.nodes
    .all()
    .some((node) =>
      context.documents.node(node).collection(withdrawnCollection).get(node)?.consents.includes(consent),
    );
}
