import type { DeviceState } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";

/** The request method by which a node reads and follows the states of another node's devices. */
export const STATES_METHOD = "devices.states";

export const UNKNOWN: DeviceState = Object.freeze({ status: "unknown", values: Object.freeze({}) });

export function deviceNotFound(name: string): MeshError {
  return new MeshError("NOT_FOUND", `Device ${name} not found`);
}
