// Up to release 0.4.0, one sealed file had a node's accepted records together with their secrets.
import * as z from "zod";
import type { ImportContext } from "../migration.ts";
import type { Formerly } from "../resources/behaviour.ts";
import { importOwnCopy } from "../resources/migrations.ts";
import type { StateMap } from "../state/index.ts";
import { digestOfSecret, type KeptSecret } from "./secret.ts";

const entrySchema = z.object({
  record: z.unknown(),
  secret: z.unknown().optional(),
  /** Releases 0.2.0 and 0.3.0 had this in place of `secret` for most webhooks. */
  webhookSecret: z.unknown().optional(),
  lostSecrets: z.array(z.unknown()).default([]),
});

interface OldFile {
  readonly kind: string;
  readonly formerly: Formerly;
  /** By default, the one that `formerly.secret` gives. */
  readonly textsOf?: (secret: unknown) => readonly string[];
}

/** Imports the file's records as accepted, and leaves only the secrets in it. Their digests stay the same. */
export async function splitOldFile(
  { ownEdits }: Pick<ImportContext, "ownEdits">,
  file: StateMap<unknown>,
  { formerly, kind, textsOf = (secret) => [formerly.secret?.(secret)?.text ?? []].flat() }: OldFile,
): Promise<void> {
  await file.load();
  if (file.all().length === 0) return;
  const entries = file.values().flatMap((entry) => entrySchema.safeParse(entry).data ?? []);
  const records = entries.map(({ record }) => record);
  await importOwnCopy(ownEdits, kind, formerly, records);
  const secrets = entries.flatMap((entry) => [entry.secret ?? entry.webhookSecret, ...entry.lostSecrets]);
  await replaceSecrets(
    file,
    secrets.flatMap(textsOf).map((text) => ({ text })),
  );
}

export function replaceSecrets(file: StateMap<unknown>, secrets: readonly KeptSecret[]): Promise<void> {
  const byDigest = new Map(secrets.map((secret) => [digestOfSecret(secret.text), secret]));
  return file.replace(byDigest, { mustReachDisk: true });
}
