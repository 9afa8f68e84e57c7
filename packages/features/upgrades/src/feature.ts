import type { Feature } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { backgroundService } from "@pi-controller/runtime";
import type { UpgradesContext } from "./context.ts";
import {
  deletePackages,
  listUpgrades,
  packVersion,
  planUpgrade,
  sharePackage,
  startUpgrade,
  uploadPackage,
} from "./contract/index.ts";
import { withDeviceRemarks } from "./device-remarks.ts";
import { holdWatch } from "./hold-watch.ts";
import { NewVersionWatch } from "./new-version-watch.ts";
import { NodeVersions } from "./node-versions.ts";
import { PackageCatalogue } from "./packages/package-catalogue.ts";
import { PackageImporter } from "./packages/package-importer.ts";
import { upgradePlan } from "./plan-upgrade.ts";
import type { PeerHealthPort } from "./ports.ts";
import { upgradeActions } from "./root/index.ts";
import { upgradeSteps } from "./steps.ts";
import { createSystemUpgrades } from "./systems/create-system-upgrades.ts";

export interface UpgradesFeature extends Feature {
  readonly catalogue: PackageCatalogue;
  readonly versions: NodeVersions;
}

/** Upgrades Pi-Controller and the operating system on the nodes of the mesh. */
export function upgradesFeature(peer: UpgradesContext): UpgradesFeature {
  const context = { ...peer, host: { ...peer.host, ...peer.rootClient(upgradeActions) } };
  const { apiUrl, confirm, documents, host, isReady, logger, nodes, operations } = context;
  const health: PeerHealthPort = {
    apiAnswers: () => isReady(apiUrl()),
    isInSync: () => documents.status().synced,
    isWriting: () => documents.status().refusal === null,
  };
  const catalogue = new PackageCatalogue(context);
  const add = new PackageImporter({ ...context, catalogue });
  const versions = new NodeVersions(context);
  const publishVersion = () => {
    // Not awaited, since a node works even if it cannot publish its version.
    versions.publish().catch((error: unknown) => {
      logger.warn({ error }, "Could not publish this node's version");
    });
  };
  const trial = {
    last: async () => (await host.installedPeer()).upgrade,
    keep: (upgrade: string) => host.keepPeer(upgrade),
  };
  const watch = new NewVersionWatch({ ...context, health, trial, onSettled: publishVersion });
  const planOf = async (wanted: {
    readonly version?: string | undefined;
    readonly healthyWithinMs: number;
  }) =>
    upgradePlan({
      self: nodes.self,
      nodes: versions.all(),
      packages: await catalogue.confirmed(),
      version: wanted.version,
      healthyWithinMs: wanted.healthyWithinMs,
    });
  const systems = createSystemUpgrades({ ...context, health });
  const holds = holdWatch(context, () => Promise.all([versions.publishHold(), systems.publish()]));
  return {
    catalogue,
    versions,
    procedures: [
      ...systems.procedures,
      implement(listUpgrades, async () => ({
        items: [...versions.all()],
        packages: await catalogue.views(),
        sharing: add.sharing,
      })),
      implement(planUpgrade, async (wanted, context) =>
        operations.preview(await withDeviceRemarks(peer, await planOf(wanted), context, "upgrade"), context),
      ),
      implement(startUpgrade, async ({ password, ...wanted }, context) => {
        await confirm(password, context);
        return operations.start(await planOf(wanted), context);
      }),
      implement(sharePackage, ({ id }, context) => add.share(id, context)),
      implement(packVersion, () => add.pack()),
      implement(deletePackages, ({ version }) => catalogue.delete(version)),
    ],
    uploads: [
      implementUpload(uploadPackage, ({ sha256 }, file, context) => add.upload(file, sha256, context)),
    ],
    actions: [...upgradeSteps({ ...context, watch }), ...systems.actions],
    problems: {
      onRequest: async () => (await import("./problems.ts")).olderNodeProblems(context.membership),
    },
    signedRecords: [catalogue.records],
    services: [
      catalogue,
      backgroundService("Pi-Controller packages", (subscriptions) => {
        subscriptions.add(() => add.stop());
        publishVersion();
      }),
      watch,
      ...systems.services,
      ...(context.isSimulated ? [] : [holds]),
    ],
  };
}
