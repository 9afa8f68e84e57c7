import { type DeviceInfo, type DeviceState, regulatedBy, titleOf } from "@pi-controller/device-model";
import type { Problem } from "@pi-controller/feature/problems";
import { seeing } from "../contract/index.ts";

/** A device whose problems are being worked out. */
export interface Subject {
  readonly info: DeviceInfo;
  readonly state: DeviceState;
  readonly nodeName: string;
  /** All devices of its node. */
  readonly neighbours: readonly DeviceInfo[];
}

/**
 * The fields that all problems of a device have in common.
 *
 * @param claim completes the title after the device's name, as in "has failed"
 * @param familyClaim replaces it for family members
 */
export function about(
  { info, neighbours, nodeName }: Omit<Subject, "state">,
  claim: string,
  familyClaim = claim,
): Pick<Problem, "family" | "page" | "right" | "severity" | "title"> {
  // A family member may see a thermostat, but not its heater.
  const thermostats = neighbours.filter((each) => regulatedBy(each).includes(info.name));
  return {
    severity: "warning",
    title: `${info.displayName} on ${nodeName} ${claim}`,
    page: `devices/${info.name}`,
    right: seeing(info.name),
    family: {
      devices: [info, ...thermostats].map(({ name }) => name),
      title: `${titleOf(info)} ${familyClaim}`,
    },
  };
}
