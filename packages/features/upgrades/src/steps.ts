import type { KnownNodes } from "@pi-controller/feature";
import type { FileStore } from "@pi-controller/files";
import type { Host } from "@pi-controller/hosts";
import { packageVersionSchema } from "@pi-controller/hosts/contract";
import type { PackageFacts } from "@pi-controller/hosts/package";
import { oneOf, type StepAction, StepFailure, stepAction } from "@pi-controller/operations";
import type { Clock } from "@pi-controller/runtime";
import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { type InstalledPeer, PEER_ON_HOLD } from "./contract/machine-state.ts";
import { explained, type MachineUpgrade, rollBackUpgrade, runUpgrade, upgradeOf } from "./machine-upgrade.ts";
import type { NewVersionWatch } from "./new-version-watch.ts";
import { UPGRADE_ACTIONS } from "./plan-upgrade.ts";
import { hasLivePeer, type OwnPackages } from "./ports.ts";
import type { UpgradeClient } from "./root/index.ts";

export interface StepParts {
  readonly files: Pick<FileStore, "fetch">;
  readonly host: Pick<Host, "facts"> & Pick<UpgradeClient, "installedPeer" | "upgradePeer" | "returnPeer">;
  readonly packages: OwnPackages;
  readonly nodes: KnownNodes;
  readonly watch: Pick<NewVersionWatch, "follow">;
  readonly clock: Clock;
  readonly isSimulated: boolean;
}

const fileSchema = z.object({
  version: packageVersionSchema,
  sha256: sha256Schema,
  bytes: z.int().positive(),
});
/** Two packages, and twice the unpacked program while dpkg replaces it. */
const NEEDED_BYTES = 900_000_000;
const SEE_LOG = "Check the log on that node (journalctl --unit pi-controller), then upload a working package";

/** The steps that a node runs for an upgrade. The plan, which the user has signed, names the file by its hash. */
export function upgradeSteps(parts: StepParts): readonly StepAction[] {
  return [fetchStep(parts), installStep(parts)];
}

function fetchStep({ files, host, packages }: StepParts): StepAction {
  return stepAction({
    name: UPGRADE_ACTIONS.fetch,
    isCoveredBy: oneOf({ verb: "create", resource: "upgrades" }),
    input: fileSchema,
    isDone: async () => false,
    async run({ version, ...file }, context) {
      // The hold may be newer than the plan. Failing here means that no node has changed yet.
      if ((await host.installedPeer()).isHeld) {
        throw new StepFailure(PEER_ON_HOLD, {
          advice: "Run the upgrade again to upgrade the other nodes without this one",
        });
      }
      const { freeBytes } = (await host.facts()).disk;
      if (freeBytes < NEEDED_BYTES) {
        throw new StepFailure(
          `This node has ${Math.floor(freeBytes / 1e6)} MB of free disk space, but needs ${NEEDED_BYTES / 1e6} MB`,
          { advice: "Free up some space on it, then try again" },
        );
      }
      await explained(async () => {
        const onProgress = (doneBytes: number) =>
          context.report(`Copying ${version}`, Math.min(1, doneBytes / file.bytes));
        const path = await files.fetch(file, { signal: context.signal, onProgress });
        check(await packages.read(path), version, await host.installedPeer());
        if ((await host.installedPeer()).hasPackage) return;
        context.report("Packaging the installed version for rollback");
        await packages.installed();
      });
    },
  });
}

function installStep({ clock, files, host, isSimulated, nodes, packages, watch }: StepParts): StepAction {
  type Input = z.infer<typeof fileSchema> & { readonly healthyWithinMs: number };
  const upgradeTo = ({ healthyWithinMs, version, ...file }: Input): MachineUpgrade => ({
    last: async () => (await host.installedPeer()).upgrade,
    async begin({ operation, signal }) {
      const peer = await host.installedPeer();
      const path = await files.fetch(file, { signal });
      check(await packages.read(path), version, peer);
      const before = peer.hasPackage ? null : await packages.installed();
      signal.throwIfAborted();
      await host.upgradePeer({
        id: operation,
        version,
        package: { path, sha256: file.sha256 },
        before,
        withinMs: healthyWithinMs,
        needsMesh: hasLivePeer(nodes),
      });
    },
    goBack: (operation) => host.returnPeer(operation),
    words: {
      begin: `Installing ${version}`,
      goBack: ({ from }) => `Rolling back to ${from}`,
      failed: ({ from, reason, to }) =>
        `Version ${to} failed on this node, which was rolled back to ${from}: ${reason ?? "unknown reason"}`,
      advice: SEE_LOG,
    },
    watch,
    clock,
  });
  return stepAction({
    name: UPGRADE_ACTIONS.install,
    isCoveredBy: oneOf({ verb: "create", resource: "upgrades" }),
    input: fileSchema.extend({ healthyWithinMs: z.number() }),
    async isDone(input, { operation }) {
      const upgrade = await upgradeOf(upgradeTo(input), operation);
      if (upgrade !== null) return upgrade.stage === "kept";
      // A simulated machine may have gone through the same upgrade before, as its peer still runs the old version.
      return isSimulated && (await host.installedPeer()).version === input.version;
    },
    run: (input, context) => runUpgrade(upgradeTo(input), context),
    undo: (input, context) => rollBackUpgrade(upgradeTo(input), context),
  });
}

/** The root helper checks this again, but failing here avoids a restart. */
function check(found: PackageFacts, version: string, { architecture }: InstalledPeer): void {
  if (found.version === version && found.architecture === architecture) return;
  throw new StepFailure(
    `The file is a package of ${found.version} for ${found.architecture}, not of ${version} for ${architecture}`,
    { advice: "Delete this version's packages, upload them again, and retry the upgrade" },
  );
}
