import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { withResources } from "@pi-controller/feature/resources";
import { type CallContext, implement, withDryRun } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { backgroundService } from "@pi-controller/runtime";
import type { CatchUpComponents } from "./catch-up/catch-up.ts";
import { CATCH_UP_KIND, MeshVersion } from "./catch-up/mesh-version.ts";
import type { UpgradesContext } from "./context.ts";
import {
  deletePackages,
  disableCatchUp,
  enableCatchUp,
  listUpgrades,
  packVersion,
  planUpgrade,
  type Rollout,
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
  readonly meshVersion: MeshVersion;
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
  const meshVersion = new MeshVersion(context, (version) =>
    catalogue.all().some((file) => file.version === version),
  );
  const catchUp = catchUpFeature({ ...context, catalogue, meshVersion, versions });
  const planOf = async (
    wanted: Rollout & { readonly version?: string | undefined },
    signer?: CallContext,
  ) => {
    const packages = await catalogue.confirmed();
    const plan = upgradePlan({ ...wanted, self: nodes.self, nodes: versions.selected(wanted), packages });
    return meshVersion.advancedBy(plan, wanted, signer);
  };
  const systems = createSystemUpgrades({ ...context, health });
  const holds = holdWatch(context, () => Promise.all([versions.publishHold(), systems.publish()]));
  return withResources([catalogue.store, meshVersion.store], {
    catalogue,
    versions,
    meshVersion,
    procedures: [
      ...catchUp.procedures,
      ...systems.procedures,
      implement(listUpgrades, async () => {
        const { version } = (await meshVersion.get()) ?? {};
        return {
          items: [...versions.all()],
          packages: await catalogue.views(),
          sharing: add.sharing,
          ...(version !== undefined && { catchUp: { version } }),
        };
      }),
      implement(planUpgrade, async (wanted, context) =>
        operations.preview(await withDeviceRemarks(peer, await planOf(wanted), context, "upgrade"), context),
      ),
      implement(startUpgrade, async ({ password, ...wanted }, context) => {
        await confirm(password, context);
        return operations.start(await planOf(wanted, context), context);
      }),
      implement(sharePackage, ({ id }, context) => add.share(id, context)),
      implement(packVersion, () => add.pack()),
      implement(deletePackages, ({ version }, context) => catalogue.delete(version, context)),
    ],
    uploads: [
      implementUpload(uploadPackage, ({ sha256 }, file, context) => add.upload(file, sha256, context)),
    ],
    actions: [...upgradeSteps({ ...context, watch }), ...systems.actions, meshVersion.advanceAction()],
    problems: {
      onRequest: async () => (await import("./problems.ts")).leftBehindProblems(versions.all()),
    },
    storageServices: catchUp.storageServices,
    services: [
      catalogue,
      backgroundService("Pi-Controller packages", (subscriptions) => {
        subscriptions.add(() => add.stop());
        publishVersion();
      }),
      watch,
      catchUp.watch,
      ...systems.services,
      ...(context.isSimulated ? [] : [holds]),
    ],
  } satisfies UpgradesFeature);
}

/** The parts with which older nodes upgrade by themselves. Their code is loaded once that is turned on. */
function catchUpFeature(components: CatchUpComponents & Pick<UpgradesContext, "confirm">) {
  const { confirm, logger, meshVersion, operations } = components;
  const catchUp = new LazyService("catching up", async () => {
    const { CatchUp } = await import("./catch-up/catch-up.ts");
    return new CatchUp(components);
  });
  const look = () => {
    if (catchUp.loaded === undefined && meshVersion.store.find() === undefined) return;
    catchUp.load().then(
      (loaded) => loaded.look(),
      (error: unknown) => logger.warn({ error }, "Could not prepare to catch up with the mesh's version"),
    );
  };
  const starter = backgroundService("start of catching up", (subscriptions) => {
    subscriptions.add(
      operations.checkScheduled(CATCH_UP_KIND, async (operation) =>
        (await catchUp.load()).objectionTo(operation),
      ),
    );
  });
  return {
    procedures: [
      withDryRun(
        implement(enableCatchUp, async ({ password, version }, call) => {
          await confirm(password, call);
          return (await catchUp.load()).enable(version, call);
        }),
      ),
      implement(disableCatchUp, (_, call) => meshVersion.set(undefined, call)),
    ],
    // After a restart, other nodes ask for the next step as soon as the network runs.
    storageServices: [catchUp, starter],
    watch: backgroundService("watch of the mesh's version", (subscriptions) => {
      subscriptions.add(meshVersion.store.observe(look));
      look();
    }),
  };
}
