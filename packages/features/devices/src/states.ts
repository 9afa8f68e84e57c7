import type { DeviceState } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";

/** The request method by which a node reads and follows the states of another node's devices. */
export const STATES_METHOD = "devices.states";

/** The request method by which a node passes on a report for a sensor that has moved. */
export const KEYED_REPORT_METHOD = "devices.keyed-report";

export const UNKNOWN: DeviceState = Object.freeze({ status: "unknown", values: Object.freeze({}) });

const MISSING_PROBLEM =
  "Its node started from an old copy of its card, which lacks this device. Restore or delete it";

/** The state of a device with `isMissing`. */
export const MISSING: DeviceState = Object.freeze({ ...UNKNOWN, problem: MISSING_PROBLEM });

/** How the problem of a formula sensor begins after an input has changed its unit. Other nodes recognise it by that. */
export const UNIT_PROBLEM_PREFIX = "The unit of its input";

export function deviceIsMissing(name: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", `${name}: ${MISSING_PROBLEM}`);
}

export function deviceIsDefinedByRule(name: string, rule: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `${name} stands for the rule ${rule}. Change or delete that rule instead`,
  );
}

export function deviceNotFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `Device ${name} not found`);
}

export function deviceTakesNoReports(name: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `${name} takes no reports: it is not a sensor with the source api`,
  );
}
