import type { PowerPorts } from "@pi-controller/power";
import type { DeviceRemarksPort } from "@pi-controller/upgrades";
import type { Member } from "../member/feature-context.ts";

/** Tells a plan what a restart means for the devices of its nodes. Loaded on first use. */
export function lazyDeviceRemarks({
  procedures,
}: Member): PowerPorts["deviceRemarks"] & DeviceRemarksPort["deviceRemarks"] {
  return async (...args) => (await import("../member/device-remarks.ts")).deviceRemarks(procedures, ...args);
}
