import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { splitOldFile } from "@pi-controller/feature/secrets/migrations";
import { stateMap } from "@pi-controller/feature/state";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { manifest } from "../manifest.ts";

const templates = formerSource(
  "cluster-templates",
  () =>
    z.object({
      name: z.string(),
      version: z.int(),
      description: z.string(),
      revisions: z.array(z.string()),
      secretDigest: z.string().nullable(),
      updatedAt: timestampSchema,
      updatedBy: z.string(),
      signature: z.string(),
      lineage: z.unknown().optional(),
    }),
  ({ lineage, signature, ...signed }) => {
    const { description, name, revisions, updatedAt, updatedBy, version } = signed;
    return {
      ...{ lineage, name, signature, version, changedAt: updatedAt, changedBy: updatedBy },
      digest: hash("sha256", canonicalJson({ kind: "cluster template", ...signed })),
      content: revisions.length === 0 ? null : { description, name, revisions },
    };
  },
);

export const formerTemplates: Formerly = {
  sources: withLostEdits(templates),
  backup: (resources) => ({ resources }),
};

/** All revisions of a template were one secret. */
function textsOf(secret: unknown): string[] {
  const { data = [] } = z.array(z.object({ salt: z.string(), packed: z.string() })).safeParse(secret);
  return data.map(({ packed, salt }) => JSON.stringify([salt, packed]));
}

export function migrate(context: Pick<ImportContext, "ownEdits"> & MigrationContext<typeof manifest>) {
  const file = context.state.open("templates", stateMap(z.unknown()));
  return splitOldFile(context, file, { kind: "cluster-templates", formerly: formerTemplates, textsOf });
}
