import { basename, join } from "node:path";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import { afterLoading } from "@pi-controller/feature/state";
import { type NodeId } from "@pi-controller/schema";
import type { AuthorityKey } from "@pi-controller/trust";
import { type BackupStorage, backupStorage } from "./backup-storage.ts";
import { backupWatch } from "./backup-watch.ts";
import type { ClusterRestores } from "./clusters/cluster-restores.ts";
import type { Recovery, RecoveryComponents } from "./kit/recovery.ts";
import { lostFileCopies } from "./lost-files.ts";
import type { manifest } from "./manifest.ts";
import { type BackupsOptions, type BackupsPorts, createModules } from "./modules.ts";
import { oldCardProcedures } from "./old-cards.ts";
import { backupProblemSource } from "./problems/problem-source.ts";
import { backupProcedures, rekeyingProcedures } from "./procedures.ts";
import { unrestoredNames } from "./records.ts";
import { recoveryKeysOf } from "./secrets/sealing.ts";
import { targetsBackup } from "./targets/restoring.ts";

export interface BackupsFeature extends Feature {
  /** Finds and opens the backups that clusters are restored from. */
  readonly clusters: ClusterRestores;
  readonly storage: BackupStorage;
  /** The backup targets that have this folder or address. */
  readonly targetsAt: (place: string) => readonly { readonly id: string; readonly node: NodeId }[];
  /** See `unrestoredNames`. */
  readonly unrestoredNames: (part: string) => readonly string[];
  readonly recovery: Pick<Recovery, "recover">;
  readonly recoveryKeys: FeatureContext["recoveryKeys"];
  /** Seals the key of the root certificate to the kits that lack it. It logs a failure, and the next call tries again. */
  readonly sealRoot: (authority: AuthorityKey) => Promise<void>;
  /** Whether a file in the file store is a backup that has to be kept. */
  isBackup(sha256: string): boolean;
}

/** Makes, tests, copies and restores backups of the mesh and its clusters. */
export function backupsFeature(
  context: FeatureContext<typeof manifest>,
  ports: BackupsPorts,
  options: BackupsOptions,
): BackupsFeature {
  const modules = createModules(context, ports, options);
  const { clusters, deleted, directory, finisher, maker, schedule, targets, maintenance } = modules;
  const { successors, targetStore } = modules;
  const targetsKind = [targetStore.resources, targetsBackup({ ...context, ...modules })] as const;
  const onChange = (): void => {
    maintenance.checkSoon();
    clusters.checkSoon();
  };
  return withResources([schedule.store, targetsKind, successors], {
    procedures: [
      ...backupProcedures({ ...context, ...ports, ...modules }),
      ...rekeyingProcedures({ ...context, ...ports, ...modules }, options),
      ...clusters.restores.procedures,
      ...oldCardProcedures({ ...ports, ...context }),
    ],
    problems: backupProblemSource({ ...context, ...modules }),
    backupParts: [modules.unrestored],
    downloads: clusters.downloads,
    uploads: clusters.uploads,
    signedRecords: [deleted.deletions],
    services: [
      deleted.deletions,
      afterLoading([schedule.file], schedule),
      lostFileCopies(context),
      modules.unsigned.service,
      modules.restore,
      afterLoading(finisher.files, finisher),
      targets,
      { name: "backup trials", start: () => maker.start(), stop: () => maker.stop() },
      maintenance,
      clusters.service,
      backupWatch({ ...context, onChange }),
    ],
    clusters: clusters.restores,
    storage: backupStorage({ ...modules, withAuthority: ports.withAuthority }),
    targetsAt: (place) => modules.targets.all().filter((target) => target.place === place),
    unrestoredNames: (part) =>
      unrestoredNames(context.documents.mesh, part, (name) => successors.find(name) !== undefined),
    recovery: lazyRecovery(context, { kit: modules.kit, recoverAdmin: ports.recoverAdmin }, options),
    recoveryKeys: recoveryKeysOf(context, modules.kit),
    async sealRoot(authority) {
      if (!modules.kit.lacksRoot()) return;
      const { resealRoot } = await import("./kit/sealed-root.ts");
      await resealRoot(
        { kit: modules.kit, mesh: context.documents.mesh, trust: ports.trust },
        authority,
      ).catch((error: unknown) =>
        context.logger.warn({ error }, "Could not seal the root certificate's key for backups"),
      );
    },
    isBackup: (sha256) =>
      directory.all().some((record) => record.sha256 === sha256) ||
      clusters.clusterDirectory.all().some(({ file }) => file?.sha256 === sha256),
  } satisfies BackupsFeature);
}

function lazyRecovery(
  { clock, events, logger, nodes, paths }: FeatureContext<typeof manifest>,
  parts: Pick<RecoveryComponents, "kit" | "recoverAdmin">,
  { runtimeDirectory }: BackupsOptions,
): Pick<Recovery, "recover"> {
  let loading: Promise<Recovery> | undefined;
  const load = async (): Promise<Recovery> => {
    const module = await import("./kit/recovery.ts");
    const inMemory =
      runtimeDirectory === undefined
        ? []
        : [{ path: join(runtimeDirectory, basename(paths.resetCode)), isInMemory: true }];
    return new module.Recovery(
      {
        ...parts,
        clock,
        logger,
        nodeName: () => nodes.nameOf(nodes.self),
        onRecovered: (message) => events.emit("backup.kit.used", { node: nodes.self, data: { message } }),
      },
      { codeFiles: [{ path: paths.resetCode, isInMemory: false }, ...inMemory] },
    );
  };
  return { recover: async (request, origin) => (await (loading ??= load())).recover(request, origin) };
}
