import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { PATIENTLY } from "./alarm-status.ts";

export interface ProtectionStatus {
  readonly trips: readonly { readonly device: string; readonly text: string; readonly since: string }[];
  /** The blocks that apply only because their conditions cannot be checked. */
  readonly unknownBlocks: readonly {
    readonly device: string;
    readonly rule: string;
    readonly text: string;
  }[];
}

/** The protections that need a person. @returns null if the node cannot tell, or the user may see no devices */
export async function readProtections(client: Caller): Promise<ProtectionStatus | null> {
  const { listDevices } = await import("@pi-controller/devices/contract");
  const { activeBlocks } = await import("@pi-controller/device-model");
  try {
    const { items } = await client.call(listDevices, {}, PATIENTLY);
    // A thermostat repeats the protection of its output.
    const devices = items.filter(
      ({ thermostat }) => thermostat === undefined || !items.some(({ name }) => name === thermostat.output),
    );
    return {
      trips: devices.flatMap(({ name, state: { protection } }) =>
        protection?.trip === undefined
          ? []
          : { device: name, text: protection.trip.text, since: protection.trip.since },
      ),
      unknownBlocks: devices.flatMap(({ name, state }) =>
        activeBlocks(state.protection).flatMap(({ isUnknown, rule, text }) =>
          isUnknown ? { device: name, rule, text } : [],
        ),
      ),
    };
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return null;
  }
}
