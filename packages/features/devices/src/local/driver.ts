import type { DeviceState } from "@pi-controller/device-model";
import type { GpioChange } from "@pi-controller/hardware/schemas";
import { errorMessage } from "@pi-controller/runtime";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import type { Reservations } from "./reservations.ts";
import type { SavedStates } from "./saved-states.ts";

/** Runs one kind of device on hardware that is already reserved. */
export interface Driver {
  /** @throws if the hardware is unusable; the device then tries again with a new driver */
  start(): Promise<void>;
  stop(): void | Promise<void>;
  /** The node has turned out to run from an old copy of its card. */
  distrustCard?(): void;
  /** @param missed how many edges the kernel dropped just before this change */
  onPinChange?(change: GpioChange, missed: number): void;
}

export interface DriverComponents
  extends Pick<DevicesContext, "clock" | "logger" | "now">,
    Pick<DevicesPorts, "machineTime" | "sensors"> {
  readonly reservations: Pick<Reservations, "lastStopMs">;
  readonly saved: Pick<SavedStates, "get" | "saveNow" | "saveOutput" | "set">;
  /** Aborted when the peer begins to stop. */
  readonly shutdown: AbortSignal;
  readonly record: DeviceRecord;
  readonly report: (state: DeviceState) => void;
}

const MAX_PROBLEM_LENGTH = 500;

export function timestamp(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function problemOf(error: unknown): string {
  return errorMessage(error).slice(0, MAX_PROBLEM_LENGTH);
}

export function failedState(error: unknown, nowMs: number): DeviceState {
  return { status: "failed", values: {}, at: timestamp(nowMs), problem: problemOf(error) };
}

/** Removes floating-point error, as in 21.700000000000003. */
export function tidy(value: number): number {
  return Number(value.toPrecision(14));
}
