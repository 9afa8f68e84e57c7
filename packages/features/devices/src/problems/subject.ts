import { type DeviceInfo, type DeviceState, nameOf, regulatedBy, titleOf } from "@pi-controller/device-model";
import type { Problem } from "@pi-controller/feature/problems";

/** A device whose problems are being worked out. */
export interface Subject {
  readonly info: DeviceInfo;
  readonly state: DeviceState;
  readonly nodeName: string;
  /** All devices of its node. */
  readonly neighbours: readonly DeviceInfo[];
}

type Named = Pick<Subject, "neighbours" | "nodeName"> & {
  readonly info: Pick<DeviceInfo, "displayName" | "name" | "renamedTo">;
};

/**
 * The fields that all problems of a device have in common.
 *
 * @param claim completes the title after the device's name, as in "has failed"
 * @param familyClaim replaces it for family members
 */
export function about(
  { info, neighbours, nodeName }: Named,
  claim: string,
  familyClaim = claim,
): Pick<Problem, "family" | "page" | "right" | "severity" | "title"> {
  return {
    severity: "warning",
    title: `${info.displayName} on ${nodeName} ${claim}`,
    page: `devices/${nameOf(info)}`,
    right: { verb: "get", resource: "devices", name: info.name },
    family: {
      devices: withThermostats({ info, neighbours }),
      title: `${titleOf({ ...info, nodeName })} ${familyClaim}`,
    },
  };
}

/** The names of a device and of the thermostats that switch it. A family member may see a thermostat, but not its heater. */
export function withThermostats({ info, neighbours }: Omit<Named, "nodeName">): string[] {
  const thermostats = neighbours.filter((each) => regulatedBy(each).includes(info.name));
  return [info, ...thermostats].map(({ name }) => name);
}
