// From the directories of 0.4.0 and earlier to format 1. Each feature rewrites its own files.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import * as alerts from "@pi-controller/alerts/migrations";
import * as apps from "@pi-controller/apps/migrations";
import * as backups from "@pi-controller/backups/migrations";
import { manifests } from "@pi-controller/catalog/manifests";
import * as clusters from "@pi-controller/clusters/migrations";
import * as devices from "@pi-controller/devices/migrations";
import { migrate as migrateDocuments } from "@pi-controller/document/migrations";
import type { FormerFile, ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { EditDatabase } from "@pi-controller/feature/resources";
import { stateIn } from "@pi-controller/feature/state";
import { statePaths } from "@pi-controller/feature/state-paths";
import * as jobs from "@pi-controller/jobs/migrations";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import * as mqtt from "@pi-controller/mqtt/migrations";
import * as nodes from "@pi-controller/nodes/migrations/signed-labels";
import * as rules from "@pi-controller/rules/migrations";
import { type Clock, ifThere, type KeyCipher, type Logger, writePrivateFile } from "@pi-controller/runtime";
import type { Manifest } from "@pi-controller/schema";
import * as templates from "@pi-controller/templates/migrations";
import * as upgrades from "@pi-controller/upgrades/migrations";
import * as views from "@pi-controller/views/migrations";
import * as workloads from "@pi-controller/workloads/migrations";
import { ownVault } from "../member/own-seal.ts";
import { ACCEPTED, DOCUMENTS, RESOURCES } from "../storage/data-directory.ts";

/** Release 0.1.0 had these in place of `accepted-signatures`. */
const DIGEST_FILES = ["accepted-flag-signatures", "accepted-deployment-signatures"];

export interface MigrateComponents {
  readonly clock: Pick<Clock, "now">;
  readonly keys: KeyCipher;
  readonly logger: Logger;
}

interface FeatureMigration {
  /** It gets the context of its own manifest. */
  migrate(context: never): Promise<void>;
  readonly formerFiles?: readonly FormerFile[];
}

/** In the order in which they run. */
const FEATURES: readonly (readonly [Manifest, FeatureMigration])[] = [
  [manifests.devices, devices],
  [manifests.rules, rules],
  [manifests.alerts, alerts],
  [manifests.mqtt, mqtt],
  [manifests.jobs, jobs],
  [manifests.clusters, clusters],
  [manifests.backups, backups],
  [manifests.upgrades, upgrades],
  [manifests.templates, templates],
  [manifests.views, views],
  [manifests.roster, nodes],
  [manifests.workloads, workloads],
  [manifests.apps, apps],
];

/** The files that format 1 no longer has. */
export const FORMER_FILES: readonly string[] = [
  ...DIGEST_FILES,
  "document-clocks",
  ...FEATURES.flatMap(([, { formerFiles = [] }]) => formerFiles).flatMap(({ name }) => [
    name,
    `${name}.spare`,
  ]),
];

export async function migrateToFormat1(
  directory: string,
  { clock, keys, logger }: MigrateComponents,
): Promise<void> {
  const { privateKey } = await loadOrCreateIdentity(directory, keys);
  const stateOf = (declared: Pick<Manifest, "stateFiles">, subject: string | undefined) =>
    stateIn(directory, declared, {
      logger,
      ...(subject !== undefined && { vault: ownVault(privateKey, subject) }),
    });
  const openFormer: ImportContext["openFormer"] = ({ name, sealedWith }, format) => {
    const file = { name, backup: { omitted: "derived" }, ifLost: "", whenFull: "refuse" } as const;
    const stateFiles = { file: sealedWith === undefined ? file : { ...file, isSealed: true as const } };
    return stateOf({ stateFiles }, sealedWith).open("file" as never, format);
  };
  await migrateDocuments(join(directory, DOCUMENTS), logger);
  const ownEdits = new EditDatabase({ clock, logger }, join(directory, RESOURCES));
  try {
    for (const [manifest, feature] of FEATURES) {
      const own = { paths: statePaths(manifest, directory), state: stateOf(manifest, manifest.vaultSubject) };
      const context: ImportContext & MigrationContext<Manifest> = { ...own, logger, openFormer, ownEdits };
      await feature.migrate(context as never);
    }
  } finally {
    await ownEdits.stop();
  }
  await mergeDigestFiles(directory);
  for (const name of FORMER_FILES) await rm(join(directory, name), { force: true, recursive: true });
}

async function mergeDigestFiles(directory: string): Promise<void> {
  const read = (name: string) => ifThere(readFile(join(directory, name), "utf8"));
  const former = (await Promise.all(DIGEST_FILES.map(read))).filter((text) => text !== undefined);
  if (former.length > 0)
    await writePrivateFile(join(directory, ACCEPTED), [...former, await read(ACCEPTED)].join("\n"));
}
