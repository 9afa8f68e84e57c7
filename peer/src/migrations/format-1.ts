// From the directories of 0.4.0 and earlier to format 1. Each feature rewrites its own files.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { migrate as migrateAlerts } from "@pi-controller/alerts/migrations";
import { migrate as migrateBackups } from "@pi-controller/backups/migrations";
import { manifests } from "@pi-controller/catalog/manifests";
import { migrate as migrateDevices } from "@pi-controller/devices/migrations";
import { migrate as migrateDocuments } from "@pi-controller/document/migrations";
import type { MigrationContext } from "@pi-controller/feature/migration";
import { stateIn } from "@pi-controller/feature/state";
import { statePaths } from "@pi-controller/feature/state-paths";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { migrate as migrateRules } from "@pi-controller/rules/migrations";
import { ifThere, type KeyCipher, type Logger, writePrivateFile } from "@pi-controller/runtime";
import type { Manifest } from "@pi-controller/schema";
import { ownVault } from "../member/own-seal.ts";
import { ACCEPTED, DOCUMENTS } from "../storage/data-directory.ts";

/** Release 0.1.0 had these in place of `accepted-signatures`. */
const DIGEST_FILES = ["accepted-flag-signatures", "accepted-deployment-signatures"];

/** The files that format 1 no longer has. */
export const FORMER_FILES: readonly string[] = [...DIGEST_FILES, "document-clocks"];

export async function migrateToFormat1(directory: string, keys: KeyCipher, logger: Logger): Promise<void> {
  const { privateKey } = await loadOrCreateIdentity(directory, keys);
  function contextOf<Declared extends Manifest>(manifest: Declared): MigrationContext<Declared> {
    const { vaultSubject } = manifest;
    const options = {
      logger,
      ...(vaultSubject !== undefined && { vault: ownVault(privateKey, vaultSubject) }),
    };
    return { logger, paths: statePaths(manifest, directory), state: stateIn(directory, manifest, options) };
  }
  await migrateDocuments(join(directory, DOCUMENTS), logger);
  await migrateDevices(contextOf(manifests.devices));
  await migrateRules(contextOf(manifests.rules));
  await migrateAlerts(contextOf(manifests.alerts));
  await migrateBackups(contextOf(manifests.backups));
  await mergeDigestFiles(directory);
  for (const name of FORMER_FILES) await rm(join(directory, name), { force: true });
}

async function mergeDigestFiles(directory: string): Promise<void> {
  const read = (name: string) => ifThere(readFile(join(directory, name), "utf8"));
  const former = (await Promise.all(DIGEST_FILES.map(read))).filter((text) => text !== undefined);
  if (former.length > 0)
    await writePrivateFile(join(directory, ACCEPTED), [...former, await read(ACCEPTED)].join("\n"));
}
