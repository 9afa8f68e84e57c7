import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FormerFile, ImportContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

const KIND = "node-templates";
const ownCopy: FormerFile = { name: "node-templates.json" };

const source = formerSource(
  KIND,
  () =>
    z.object({
      name: z.string(),
      version: z.int(),
      content: z.string().nullable(),
      signature: z.string(),
      lineage: z.unknown().optional(),
    }),
  ({ content, lineage, name, signature, version }) => ({
    name,
    version,
    lineage,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "node template", name, version, content })),
    content: content === null ? null : { ...(parseJson(content) as object) },
  }),
);

export const formerTemplates: Formerly = {
  sources: withLostEdits(source),
  backup: (resources) => ({ resources }),
};
export const formerFiles: readonly FormerFile[] = [ownCopy];

export async function migrate({ openFormer, ownEdits }: ImportContext): Promise<void> {
  const copy = openFormer(ownCopy, stateMap(z.unknown()));
  await copy.load();
  await importOwnCopy(ownEdits, KIND, formerTemplates, copy.values());
}
