import type { Actor, DeviceCommand, DeviceState, LastCommand } from "@pi-controller/device-model";
import type { Deadline, Snapshot } from "@pi-controller/device-model/snapshot";
import type { TripCause } from "@pi-controller/hardware";
import type { GpioChange } from "@pi-controller/hardware/schemas";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError, problemText } from "@pi-controller/schema";
import type { ReportedValues } from "../contract/index.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import type { SnapshotStore } from "../snapshots/store.ts";
import type { HeldPin, RemoteChange } from "./reservations.ts";
import type { SavedStates } from "./saved-states.ts";

/** A driver or controller whose work goes on after the peer was down. */
export interface Resumable {
  /** See `Snapshots.keep`. */
  snapshot?(): unknown;
  /** Takes the previous peer's snapshot, if there is one, just before the device's first driver starts. */
  resume?(snapshot: Snapshot): void;
}

/** Runs one kind of device on hardware that is already reserved. */
export interface Driver extends Resumable {
  /** @throws if the hardware is unusable; the device then tries again with a new driver */
  start(): Promise<void>;
  stop(): void | Promise<void>;
  /** Takes the values that it can read. @throws MeshError INVALID_ARGUMENT if there are none */
  acceptReport?(values: ReportedValues): Promise<DeviceState>;
  /** Resolves once an output's state reflects the demands so far. Never rejects. */
  caughtUp?(): Promise<void>;
  /** The node has turned out to run from an old copy of its card. */
  distrustCard?(): void;
  /** @param missed how many edges the kernel dropped just before this change */
  onPinChange?(change: GpioChange, missed: number): void;
  /** The output guard has made the pin safe. */
  onTrip?(cause: TripCause): void;
  onRemoteChange?(change: RemoteChange): void;
}

/**
 * An output's initial state: as its settings say for a restart, off, or its position before the settings changed. With `off`, a
 * device on MQTT stays as it is found, and so does a script that need not fail safe.
 */
export type OutputStart = "restart" | "off" | "forced-off" | "keep";

/** Runs a device that can be operated. It outlives its drivers, so that commands and limits survive an edit or a fault. */
export interface Controller extends Resumable {
  /** Whether it may be on, so that the other outputs of an interlock have to stay off. */
  readonly holdsInterlock?: boolean;
  /** The latest demand that it has carried out like a command. */
  readonly lastDemand?: LastCommand | undefined;
  /** Takes the device's settings. No driver runs at that time. */
  configure(record: DeviceRecord, start: OutputStart): void;
  /** Left out by a kind that has no hardware. @param signal aborted when the device stops */
  driverFor?(pin: HeldPin, start: OutputStart, signal: AbortSignal): Driver;
  /** See `DeviceDirectory.operate`. */
  operate(command: DeviceCommand, actor: Actor): Promise<DeviceState>;
  catchUpOnOff?(dueAtMs: number, actor: Actor): void;
  /** See `RuleHandOver.expectOff`. */
  expectOff?(rule: string, deadline: Deadline | undefined): void;
  /** The card is a copy. @param options.hold the device differs from a newer copy, and must wait for a person */
  distrustCard(options: { readonly hold: boolean }): void;
  /** The device could not get its pin, or has lost it. */
  fail?(error: unknown): void;
  /** For a device that is deleted, or becomes another kind. */
  close(): void;
  /** For a thermostat, whose state shows what its outputs do: that state once they have followed, or have had their time. */
  stateAfterOutputs?(): Promise<DeviceState>;
}

export interface DriverComponents
  extends Pick<DevicesContext, "clock" | "logger" | "names" | "network" | "now">,
    Pick<DevicesPorts, "commands" | "machineTime" | "sensors"> {
  readonly saved: Pick<SavedStates, "flushSoon" | "get" | "saveNow" | "saveOutput" | "set" | "setInPassing">;
  readonly snapshots: SnapshotStore;
  /** Aborted when the peer begins to stop. */
  readonly shutdown: AbortSignal;
  readonly record: DeviceRecord;
  readonly report: (state: DeviceState) => void;
}

const MAX_PROBLEM_LENGTH = 500;

export function timestamp(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function invalidCommand(field: string, message: string): MeshError {
  const fields = [{ field, message }];
  return new MeshError("INVALID_ARGUMENT", `Invalid command: ${problemText(fields)}`, { fields });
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
