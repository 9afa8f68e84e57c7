import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { FormerFile, ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import type { KeptSecret } from "@pi-controller/feature/secrets";
import { replaceSecrets } from "@pi-controller/feature/secrets/migrations";
import { stateMap, stateValue } from "@pi-controller/feature/state";
import { ifThere } from "@pi-controller/runtime";
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { manifest } from "../manifest.ts";
import { termsSchema } from "../secrets/messages.ts";
import { keptSecretOf, shareSchema } from "./shares.ts";

/** A directory with one sealed file for each job, named by its digest. */
const DEPOSITS = "jobs/secrets";
export const formerFiles: readonly FormerFile[] = [{ name: DEPOSITS }];

const depositSchema = z.object({ ...termsSchema.shape, digest: sha256Schema, share: shareSchema });

export async function migrate({
  openFormer,
  paths,
  state,
}: Pick<ImportContext, "openFormer"> & MigrationContext<typeof manifest>): Promise<void> {
  const secrets: KeptSecret[] = [];
  for (const name of (await ifThere(readdir(join(paths.directory, "secrets")))) ?? []) {
    if (!sha256Schema.safeParse(name).success) continue;
    const file = { name: `${DEPOSITS}/${name}`, sealedWith: "job secrets" };
    const deposit = await openFormer(file, stateValue(depositSchema)).read();
    if (deposit === undefined) continue;
    const { digest, share, ...terms } = deposit;
    secrets.push(keptSecretOf(digest, [share], terms));
  }
  if (secrets.length > 0) await replaceSecrets(state.open("secrets", stateMap(z.unknown())), secrets);
}
