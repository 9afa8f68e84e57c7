// Turns the interfaces of a node's GPIO header on and off.

import type { Feature, FeatureContext } from "@pi-controller/feature";
import { type BootOverlay, unknownOverlaysOf } from "@pi-controller/hardware/schemas";
import { NO_HELPER } from "@pi-controller/hosts/helper";
import { type CallContext, implement } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { changeInterface, type NodeInterfaces, setInterface, showInterfaces } from "./contract/index.ts";
import { awaitsRestart, headerInterfaces, type InterfaceName } from "./contract/interface-types.ts";
import { machineActions } from "./root/index.ts";
import { busesPart } from "./settings/backup-parts.ts";
import {
  busesCollection,
  type RestartPort,
  type SettingsContext,
  settingPublisher,
} from "./settings/saved-settings.ts";

export type InterfacesContext = SettingsContext &
  Pick<FeatureContext, "calls" | "confirm" | "hasRoot" | "isSimulated" | "rootClient">;

export interface InterfacesPorts {
  /** BCM numbers of this node's pins that are reserved as pins, not as part of a bus. */
  readonly reservedPins: (context: CallContext) => Promise<readonly number[]>;
  readonly restart: RestartPort;
}

/** Reads config.txt at each call, because its owner may edit it at any time. A file that cannot be read must not stop the pins. */
export function overlayReader({
  rootClient,
}: Pick<FeatureContext, "rootClient">): () => Promise<readonly BootOverlay[]> {
  const root = rootClient(machineActions);
  return () => root.overlays().catch(() => [{ name: "", source: "config.txt, which cannot be read" }]);
}

export function interfacesFeature(
  components: InterfacesContext,
  { reservedPins, restart }: InterfacesPorts,
): Feature {
  const { calls, confirm, hasRoot, isSimulated, rootClient } = components;
  const root = rootClient(machineActions);
  const setting = settingPublisher(components, busesCollection, async () => {
    const items = await root.interfaces();
    return {
      enabled: items.filter(({ afterRestart }) => afterRestart).map(({ name }) => name),
      active: items.filter(({ active }) => active).map(({ name }) => name),
    };
  });

  async function show(): Promise<NodeInterfaces> {
    const items = await root.interfaces();
    return {
      items,
      restartNeeded: items.some(awaitsRestart),
      simulated: isSimulated,
      ...unknownOverlaysOf(await root.overlays()),
      ...(hasRoot() ? {} : { obstacle: `Changing interfaces from here needs ${NO_HELPER}` }),
    };
  }

  /** After the restart, the interface would drive whatever is connected to such a pin. */
  async function requireFreePins(name: InterfaceName, context: CallContext): Promise<void> {
    const state = (await root.interfaces()).find((each) => each.name === name);
    // A sensor's bus may be on another pin.
    if (state?.active && !state.forSensors) return;
    const { label, pins } = headerInterfaces[name];
    const reserved = (await reservedPins(context)).find((pin) => pins.includes(pin));
    if (reserved === undefined) return;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${label} needs GPIO${reserved}, which is reserved. Release that pin first`,
      { reason: "PIN_RESERVED" },
    );
  }

  const procedures = [
    implement(showInterfaces, show),
    implement(setInterface, async ({ password, ...change }, context) => {
      await confirm(password, context);
      return calls.call(changeInterface, change, context);
    }),
    implement(changeInterface, async ({ name, enabled }, context) => {
      if (enabled) await requireFreePins(name, context);
      await root.setInterface({ name, enabled });
      await setting.publish();
      return show();
    }),
  ];
  return { procedures, services: [setting], backupParts: [busesPart(components, restart)] };
}
