// Up to release 0.4.0, no signature covered a target's settings, which its nodes kept in files. A user signed only an approval.
// Such a target keeps working on the nodes that have it. It gets new standbys only if it was approved.
import { hash } from "node:crypto";
import { canonicalJson, type ReadonlyDocument } from "@pi-controller/document";
import type { FormerFile, ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, importOwnCopy } from "@pi-controller/feature/resources/migrations";
import type { OpenedSecret } from "@pi-controller/feature/secrets";
import { digestOfSecret, newSalt } from "@pi-controller/feature/secrets";
import { replaceSecrets } from "@pi-controller/feature/secrets/migrations";
import { stateMap } from "@pi-controller/feature/state";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { targetSettingsSchema } from "../contract/target.ts";
import type { manifest } from "../manifest.ts";

/** The text of the secret that a node keeps of such a target. All holders of one login derive the same. */
const formerTargetSchema = z.object({
  id: z.string(),
  settings: targetSettingsSchema,
  salt: z.string(),
  /** The node that it was added on, and its old digest, if it was shared. */
  home: z.string().optional(),
  digest: z.string().optional(),
});
export type FormerTarget = z.infer<typeof formerTargetSchema>;

const sharedSchema = z.object({
  record: z.object({ id: z.string(), home: z.string(), site: z.string() }),
  secret: z.object({ salt: z.string(), settings: targetSettingsSchema, replaces: z.string().nullable() }),
});

const retirements = { name: "retired-backup-targets", schema: z.object({ token: z.string() }) };

export function formerTargetIn(text: string): FormerTarget | undefined {
  return formerTargetSchema.safeParse(parseJson(text)).data;
}

/** Whether a holder has removed or replaced the credentials with this old digest. Only a holder knew the token. */
export function isRetired(mesh: ReadonlyDocument, digest = ""): boolean {
  const token = mesh.collection(retirements).get(digest)?.token;
  return token !== undefined && hash("sha256", token) === digest;
}

/** Reads a backup's copy of such a target's settings, if it is genuine. */
export function formerSettingsIn({ content, digest }: OpenedSecret): FormerTarget["settings"] | undefined {
  const text = Buffer.from(content ?? "", "base64").toString();
  if (digestOfSecret(text) === digest) return formerTargetIn(text)?.settings;
  const shared = fromShared(parseJson(text));
  return shared?.digest === digest ? shared.settings : undefined;
}

function fromShared(entry: unknown): FormerTarget | undefined {
  const { data } = sharedSchema.safeParse(entry);
  if (data === undefined) return undefined;
  const { record, secret } = data;
  const digest = hash("sha256", hash("sha256", canonicalJson({ ...record, secret })));
  return { id: record.id, home: record.home, settings: secret.settings, salt: secret.salt, digest };
}

const approvals = formerSource(
  "backup-target-approvals",
  () =>
    z.object({
      id: z.string(),
      node: z.string(),
      place: z.string(),
      standbys: z.array(z.string()).optional(),
      signature: z.string(),
    }),
  ({ signature, ...content }) => ({
    ...{ name: content.id, content, signature },
    digest: hash("sha256", canonicalJson({ kind: "backup target", ...content })),
  }),
);

/** A part of its own, since cancelling it does not say what the target is. */
const removals = formerSource(
  "backup-target-removals",
  () =>
    z.object({
      id: z.string(),
      isCancelled: z.boolean(),
      savedAt: z.iso.datetime(),
      version: z.int(),
      signature: z.string(),
      lineage: z.unknown().optional(),
    }),
  ({ lineage, signature, ...signed }) => ({
    ...{
      name: signed.id,
      part: "isRemoved",
      version: signed.version,
      changedAt: signed.savedAt,
      lineage,
      signature,
    },
    digest: hash("sha256", canonicalJson({ kind: "backup target removal", ...signed })),
    rights: [{ verb: "delete", resource: "backups" }],
    content: signed.isCancelled ? null : { value: true },
  }),
);

const savedTargetsSchema = z.array(
  z.looseObject({ node: z.string(), nodeName: z.string(), isApproved: z.boolean().default(false) }),
);

/** A backup had a list, in which each target named its node. @returns any other data unchanged */
export function fromSavedList(saved: unknown): unknown {
  const { data: resources } = savedTargetsSchema.safeParse(saved);
  if (resources === undefined) return saved;
  return {
    resources,
    nodeNames: Object.fromEntries(resources.map(({ node, nodeName }) => [node, nodeName])),
  };
}

export const formerTargets: Formerly = {
  sources: [approvals, removals],
  endedWithRecord: true,
  backup: fromSavedList,
};

const ownTargets: FormerFile = { name: "backup-targets", sealedWith: "backup targets" };
const ownRemovals: FormerFile = { name: "backup-target-removals.json" };
export const formerTargetFiles = [ownTargets, ownRemovals];

export async function migrateTargets({
  openFormer,
  ownEdits,
  state,
}: ImportContext & Pick<MigrationContext<typeof manifest>, "state">): Promise<void> {
  const own = openFormer(ownTargets, stateMap(targetSettingsSchema));
  const removed = openFormer(ownRemovals, stateMap(z.unknown()));
  const file = state.open("targets", stateMap(z.unknown()));
  await Promise.all([own.load(), removed.load(), file.load()]);
  await importOwnCopy(ownEdits, "backup-targets", { sources: [removals] }, removed.values());
  const shared = file.values().flatMap((entry) => fromShared(entry) ?? []);
  const targets = new Map(shared.map((target) => [target.id, target]));
  // Settings that differ from the shared ones are the newer ones: 0.2.0 has saved them, or a power cut came between the two writes.
  for (const [id, settings] of own.all())
    if (canonicalJson(settings) !== canonicalJson(targets.get(id)?.settings ?? null))
      targets.set(id, { id, settings, salt: newSalt() });
  if (targets.size > 0)
    await replaceSecrets(
      file,
      [...targets.values()].map((target) => ({ text: canonicalJson(target) })),
    );
}
