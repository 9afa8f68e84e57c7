import type { DeviceBroker } from "@pi-controller/device-model";
import type { SupervisedOutputs } from "@pi-controller/hardware";
import type { Driver, DriverComponents } from "../driver.ts";
import type { HeldPin } from "../reservations.ts";
import type { BridgeLookup, Endpoint } from "./endpoint.ts";

/** Who controls the same relay next: after an edit of its address, a move, or a planned restart. */
export type Successor = "same-controller" | "other-node" | "next-peer";

/** Takes the place of a device's pin. It is kept for as long as the device's address stays the same. */
export interface MqttConnection {
  readonly endpoint: Endpoint;
  /** For the controller of an output or a cover. */
  readonly pin?: HeldPin;
  /** Replaces the driver of an input. */
  driverFor?(components: DriverComponents): Driver;
  /** Leaves the device safe, or as it is for a successor that can carry on. */
  close(successor?: Successor): void;
}

export interface ConnectionComponents
  extends Pick<DriverComponents, "clock" | "machineTime" | "now" | "shutdown" | "snapshots"> {
  readonly broker: DeviceBroker;
  /** See `namesAtBridge`. */
  readonly namesAtBridge: BridgeLookup;
  /** Whether another relay of the same Zigbee device is a device that a node restores after a power cut, or wants off then. */
  readonly isLookedAfter: (part: string) => boolean;
}

export type Stops = Pick<SupervisedOutputs, "observeHalts" | "stopRefusal">;
