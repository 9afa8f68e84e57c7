import type { DeviceState } from "@pi-controller/device-model";
import type { OutputUse } from "../../kinds/unattended.ts";
import type { ValveTravel } from "../mqtt/valve-travel.ts";

/** Unlike a pin, a switch or dimmer on MQTT or with a script has a state and a limit of its own, and a link that can fail. */
export interface RemoteSwitch {
  /** Its controller keeps this up to date. */
  use: OutputUse;
  /** Undefined while its state is unknown. */
  readonly reported: number | undefined;
  /** When it last reported having gone on or off, by the monotonic clock. */
  readonly switchedMs: number;
  /** A motorised valve confirms "off" before it is closed. */
  readonly travel: Pick<ValveTravel, "endMs" | "phase">;
  /** The longest time on that is set in the device itself, or Infinity. */
  readonly ownLimitMs: number;
  /** Whether a stop applies, or it has yet to confirm an "off". */
  readonly isDueOff: boolean;
  /** Only a script has one. `started` waits briefly, and never rejects. */
  readonly service?: { readonly isStarting: boolean; started(): Promise<void> };
  /** Waits briefly for `reported`. Never rejects. */
  firstReport(): Promise<void>;
  /** Makes the reported value the wanted one, without a command to the device. */
  adopt(value: number): void;
  /** Sets `ownLimitMs`, unless the device has named its limit. */
  assumeOwnLimit(limitMs: number): void;
  /** Has the next write reach the device even if its value is unchanged. */
  resendNextWrite(): void;
  /** Replaces an "on" that the device has not confirmed with "off", and ends the write that waits for it. */
  abandonOn(): void;
  /** @throws MeshError UNAVAILABLE */
  demandReachable(): void;
  /**
   * @param isPersonsStart whether a person has just switched it on. A script whose service has ended meanwhile drops that command
   * @throws MeshError UNAVAILABLE if the device has failed to confirm the last write
   */
  demandConfirmed(isPersonsStart: boolean): void;
  /** Corrects the controller's state by what the device has reported. */
  shown(state: DeviceState): DeviceState;
}
