import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FormerFile, ImportContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

export const formerViews = formerly("views", "view");
export const formerTablets = formerly("tablets", "tablet");
export const formerFiles: readonly FormerFile[] = [
  { name: "views", sealedWith: "views" },
  { name: "tablets", sealedWith: "views" },
];

export async function migrate({ openFormer, ownEdits }: ImportContext): Promise<void> {
  for (const file of formerFiles) {
    const copy = openFormer(file, stateMap(z.unknown()));
    await copy.load();
    await importOwnCopy(
      ownEdits,
      file.name,
      file.name === "views" ? formerViews : formerTablets,
      copy.values(),
    );
  }
}

function formerly(collection: string, kind: string): Formerly {
  const source = formerSource(
    collection,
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
      digest: hash("sha256", canonicalJson({ kind, name, version, content })),
      content: content === null ? null : { ...(parseJson(content) as object) },
    }),
  );
  return { sources: withLostEdits(source), backup: (resources) => ({ resources }) };
}
