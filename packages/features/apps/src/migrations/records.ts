// Up to 0.4.0, apps and invitations were signed records with a version, and each node had its own copy of them in a file.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FormerFile, ImportContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import * as z from "zod";

export const formerApps: Formerly = { sources: withLostEdits(recordsIn("apps", "app")) };
export const formerInvitations: Formerly = { sources: [recordsIn("app-invitations", "app invitation")] };

const ownApps: FormerFile = { name: "apps/records", sealedWith: "app secrets" };
const ownInvitations: FormerFile = { name: "apps/invitations", sealedWith: "app secrets" };
export const formerFiles: readonly FormerFile[] = [ownApps, ownInvitations];

export async function migrate({ openFormer, ownEdits }: ImportContext): Promise<void> {
  for (const [kind, formerly, file] of [
    ["apps", formerApps, ownApps],
    ["app-invitations", formerInvitations, ownInvitations],
  ] as const) {
    const copy = openFormer(file, stateMap(z.unknown()));
    await copy.load();
    await importOwnCopy(ownEdits, kind, formerly, copy.values());
  }
}

/** @param signedAs the `kind` in the digest, which covered all fields but the lineage */
function recordsIn(collection: string, signedAs: string) {
  return formerSource(
    collection,
    () =>
      z.looseObject({
        name: z.string(),
        version: z.int(),
        signature: z.string(),
        lineage: z.unknown().optional(),
      }),
    ({ lineage, signature, version, ...content }) => ({
      name: content.name,
      content,
      version,
      lineage,
      signature,
      digest: hash("sha256", canonicalJson({ ...content, version, kind: signedAs, signature: null })),
    }),
  );
}
