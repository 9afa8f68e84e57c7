import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FormerFile, ImportContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const setting = formerSource(
  "update-setting",
  () =>
    z.object({
      source: z.object({ address: z.string().nullable(), releaseKey: z.string().nullable() }).nullable(),
      changedAt: timestampSchema,
      version: z.int(),
      signature: z.string(),
      lineage: z.unknown().optional(),
    }),
  ({ source, ...record }) => ({
    ...record,
    name: "updates",
    key: "mesh",
    content: source && withoutNulls(source),
    digest: hash(
      "sha256",
      canonicalJson({ kind: "update setting", changedAt: record.changedAt, source, version: record.version }),
    ),
  }),
);

export const formerUpdateSetting: Formerly = {
  sources: withLostEdits(setting),
  backup: (source) => ({ resources: [withoutNulls(Object(source) as object)] }),
};

const ownCopy: FormerFile = { name: "update-setting", sealedWith: "update setting" };
export const formerFiles = [ownCopy];

export async function migrate({ openFormer, ownEdits }: ImportContext): Promise<void> {
  const copy = openFormer(ownCopy, stateMap(z.unknown()));
  await copy.load();
  await importOwnCopy(ownEdits, "updates", formerUpdateSetting, copy.values());
}

function withoutNulls(source: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(source).filter(([, value]) => value !== null));
}
