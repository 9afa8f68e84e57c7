// Restarts a node's machine, makes its system partition read-only, and lists its peripherals.
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { Host } from "@pi-controller/hosts";
import { NO_HELPER } from "@pi-controller/hosts/helper";
import { endDryRun, implement, withDryRun } from "@pi-controller/procedures";
import {
  blinkNode,
  changeMachine,
  listPeripherals,
  type Peripherals,
  protectNode,
  restartNode,
  showProtection,
} from "./contract/index.ts";
import { machineActions } from "./root/index.ts";
import { peerSettingsPart, readOnlyPart } from "./settings/backup-parts.ts";
import {
  type PeerSettings,
  peerSettingsCollection,
  readOnlyCollection,
  type SettingsContext,
  settingPublisher,
} from "./settings/saved-settings.ts";

export { type BootLevelsFeature, bootLevelsFeature } from "./boot-levels.ts";
export { type DoctorPorts, doctorFeature } from "./doctor/feature.ts";
export { type InterfacesPorts, interfacesFeature, overlayReader } from "./interfaces.ts";
export { type MachineProblemsPorts, machineProblemsFeature } from "./problems/feature.ts";

export interface MachineContext
  extends SettingsContext,
    Pick<FeatureContext, "calls" | "clock" | "confirm" | "hasRoot" | "isSimulated" | "rootClient"> {
  readonly host: Pick<Host, "reboot">;
}

export interface MachinePorts {
  /** Restarts this machine. Defaults to a plain reboot. */
  readonly restart?: () => Promise<void>;
  /** Those that the owner has changed. */
  readonly peerSettings?: PeerSettings;
}

export function machineFeature(
  components: MachineContext,
  { peerSettings = {}, restart = () => components.host.reboot() }: MachinePorts = {},
): Feature {
  const { calls, confirm, hasRoot, rootClient } = components;
  const root = rootClient(machineActions);
  const setting = settingPublisher(components, readOnlyCollection, async () => ({
    isOn: (await root.systemProtection()).afterRestart,
    hasSecondSystem: await root.hasSecondSystem(),
  }));
  async function protect(isWanted: boolean): Promise<void> {
    try {
      await root.protectSystem(isWanted);
    } finally {
      await setting.publish();
    }
  }
  /** Callers share a search that is under way, because its process takes about 50 MB. */
  let search: Promise<Peripherals> | undefined;
  const procedures = [
    implement(listPeripherals, async () => {
      const { findPeripherals } = await import("./peripherals/find-peripherals.ts");
      search ??= findPeripherals(components.clock).finally(() => (search = undefined));
      return search;
    }),
    implement(showProtection, async () => ({
      ...(await root.systemProtection()),
      ...(hasRoot()
        ? {}
        : { obstacle: `Restarting this machine or making it read-only from here needs ${NO_HELPER}` }),
    })),
    withDryRun(
      implement(protectNode, async ({ id, protected: isWanted, password }, context) => {
        await confirm(password, context);
        endDryRun(context);
        await calls.call(changeMachine, { id, change: isWanted ? "protect" : "unprotect" }, context);
        return calls.call(showProtection, { id }, context);
      }),
    ),
    implement(restartNode, async ({ id, password }, context) => {
      await confirm(password, context);
      return calls.call(changeMachine, { id, change: "restart" }, context);
    }),
    implement(blinkNode, async ({ durationMs }) => {
      await root.blinkLed(Math.ceil(durationMs / 1_000));
      return { isBlinking: await root.isBlinking(), simulated: components.isSimulated };
    }),
    implement(changeMachine, async ({ change }) => {
      if (change === "restart") await restart();
      else await protect(change === "protect");
      return null;
    }),
  ];
  return {
    procedures,
    services: [setting, settingPublisher(components, peerSettingsCollection, async () => peerSettings)],
    backupParts: [readOnlyPart(components), peerSettingsPart(components)],
  };
}
