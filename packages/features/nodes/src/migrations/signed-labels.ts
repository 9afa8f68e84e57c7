import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FormerFile, ImportContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import * as z from "zod";

/** The labels that templates and apps used were signed a second time. All others stay in the nodes' entries. */
const signedLabels = formerSource(
  "signed-labels",
  () =>
    z.object({
      node: z.string(),
      key: z.string(),
      value: z.string().nullable(),
      version: z.int(),
      signature: z.string(),
      lineage: z.unknown().optional(),
    }),
  ({ key, lineage, node, signature, value, version }) => ({
    key: `${node}/${key}`,
    name: node,
    part: `labels/${key}`,
    version,
    lineage,
    signature,
    digest: hash("sha256", canonicalJson({ kind: "node label", key, node, value, version })),
    content: value === null ? null : { value },
  }),
);
const ownCopy: FormerFile = { name: "signed-labels.json" };

export const formerLabels: Formerly = { sources: [signedLabels], backup: (resources) => ({ resources }) };
export const formerFiles: readonly FormerFile[] = [ownCopy];

export async function migrate({ openFormer, ownEdits }: ImportContext): Promise<void> {
  const copy = openFormer(ownCopy, stateMap(z.unknown()));
  await copy.load();
  await importOwnCopy(ownEdits, "nodes", formerLabels, copy.values());
}
