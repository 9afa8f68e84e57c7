// Has the firmware switch a node's outputs off early in the boot, once an admin has agreed to that.
import { isDeepStrictEqual } from "node:util";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BootLevel } from "@pi-controller/hardware/schemas";
import { NO_HELPER } from "@pi-controller/hosts/helper";
import { implement } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import {
  type BootPin,
  changeBootLevels,
  type NodeBootLevels,
  setBootLevels,
  showBootLevels,
} from "./contract/index.ts";
import { NO_CONFIG } from "./root/config-file.ts";
import { machineActions } from "./root/index.ts";
import { bootLevelsPart } from "./settings/backup-parts.ts";
import { bootLevelsCollection, type SettingsContext, settingPublisher } from "./settings/saved-settings.ts";

export type BootLevelsContext = SettingsContext &
  Pick<FeatureContext, "calls" | "confirm" | "hasRoot" | "isSimulated" | "rootClient">;

export interface BootLevelsPorts {
  /** False if the node's GPIO numbers refer to another chip or machine. */
  readonly drivesOwnHeader: boolean;
  /** The levels that this node's devices need. */
  readonly wanted: () => readonly BootLevel[];
  /** Makes the devices call `edit` with those levels. Resolves after the attempt. */
  readonly update: () => Promise<void>;
}

export interface BootLevelsFeature extends Feature {
  /** Changes the levels in config.txt, if they are turned on. It needs root only if they differ. @throws MeshError */
  readonly edit: (change: (levels: readonly BootLevel[]) => readonly BootLevel[]) => Promise<void>;
}

const OUTDATED = "config.txt does not match the devices yet. If this lasts, see the node's log";

export function bootLevelsFeature(
  components: BootLevelsContext,
  { drivesOwnHeader, update, wanted }: BootLevelsPorts,
): BootLevelsFeature {
  const { calls, confirm, hasRoot, isSimulated, rootClient } = components;
  const root = rootClient(machineActions);
  const setting = settingPublisher(components, bootLevelsCollection, async () => ({
    isOn: (await root.bootLevels()).enabled,
  }));

  function obstacleOf(hasConfig: boolean): string | undefined {
    if (!hasConfig) return NO_CONFIG;
    if (!drivesOwnHeader) return "This node drives the pins of another chip or machine";
    return hasRoot() ? undefined : `Changing boot levels from here needs ${NO_HELPER}`;
  }

  async function show(): Promise<NodeBootLevels> {
    const { enabled, hasConfig, levels } = await root.bootLevels();
    const items = pinsOf(drivesOwnHeader ? wanted() : [], levels);
    const obstacle = obstacleOf(hasConfig);
    const isOutdated = enabled && items.some(({ bootLevel, safeLevel }) => bootLevel !== safeLevel);
    return {
      enabled,
      items,
      simulated: isSimulated,
      ...(obstacle !== undefined && { obstacle }),
      ...(isOutdated && { problem: OUTDATED }),
    };
  }

  return {
    async edit(change) {
      const { enabled, levels } = await root.bootLevels();
      if (!enabled) return;
      const next = drivesOwnHeader ? change(levels).toSorted((one, other) => one.gpio - other.gpio) : [];
      if (!isDeepStrictEqual(next, levels)) await root.writeBootLevels(next);
    },
    services: [setting],
    backupParts: [bootLevelsPart(components)],
    procedures: [
      implement(showBootLevels, show),
      implement(setBootLevels, async ({ password, ...change }, context) => {
        await confirm(password, context);
        return calls.call(changeBootLevels, change, context);
      }),
      implement(changeBootLevels, async ({ enabled }) => {
        const { obstacle } = await show();
        if (enabled && obstacle !== undefined) throw new MeshError("FAILED_PRECONDITION", obstacle);
        await root.enableBootLevels(enabled);
        await setting.publish();
        await update();
        return show();
      }),
    ],
  };
}

function pinsOf(wanted: readonly BootLevel[], written: readonly BootLevel[]): BootPin[] {
  const levelIn = (levels: readonly BootLevel[], gpio: number) =>
    levels.findLast((each) => each.gpio === gpio)?.level ?? null;
  return [...new Set([...wanted, ...written].map(({ gpio }) => gpio))]
    .sort((one, other) => one - other)
    .map((gpio) => ({ gpio, safeLevel: levelIn(wanted, gpio), bootLevel: levelIn(written, gpio) }));
}
