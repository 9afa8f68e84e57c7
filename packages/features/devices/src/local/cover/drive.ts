// What a cover's controller needs of a shutter or a door.
import type { Actor, DeviceCommand, DeviceState, ReasonSource } from "@pi-controller/device-model";
import type { DeviceSettings } from "../../contract/index.ts";

export const CLOSED = 0;
export const OPEN = 100;

export type Direction = "opening" | "closing";

/** A position in %, or a command that depends on what the cover is doing. */
export type Order = number | "stop" | "toggle";

/** Why a cover moves, or has stopped. */
export interface Cause {
  /** Undefined for a door that something else has operated. */
  readonly by: Actor | undefined;
  readonly source: ReasonSource;
  readonly text: string;
}

export interface DriveStatus {
  /** Undefined while it is not known. */
  readonly position: number | undefined;
  readonly motion: Direction | "stopped";
  readonly target?: number | undefined;
  readonly warning?: string | undefined;
  readonly cause: Cause | undefined;
}

/** A relay or contact of a cover, which runs like a device of its own. */
export interface RunningPart {
  readonly state: DeviceState;
  readonly holdsInterlock: boolean;
  start(start: "off"): Promise<void>;
  stop(): Promise<void>;
  close(): void;
  operate(command: DeviceCommand, actor: Actor): Promise<DeviceState>;
}

/** In the order of `coverParts`. */
export type Parts = readonly [RunningPart, RunningPart];

export interface Drive {
  readonly status: DriveStatus;
  /** Takes the settings and the parts, which are about to start. */
  attach?(settings: DeviceSettings, parts: Parts): void;
  /** Resolves once the relays have been switched. @throws MeshError as a switch; FAILED_PRECONDITION if it cannot obey now */
  obey(order: Order, cause: Cause): Promise<void>;
  /** The state of a part has changed. */
  update?(): void;
  /** The parts are about to stop. */
  detach?(): Promise<void>;
  /** The saved position cannot be trusted. */
  forgetPosition?(): void;
  close(): void;
}

/** The drive of a cover on MQTT, which has no parts. Its connection closes it. */
export interface RemoteDrive extends Pick<Drive, "obey" | "status"> {
  readonly health: DeviceState;
  /** @param isForeign something else has moved it */
  onChange: ((isForeign: boolean) => void) | undefined;
  /** While a position is set, the order to go there is repeated until the cover reports it. */
  holdAt(position: number | undefined): void;
}

/** Relays treat every command as a person's, so that none is kept for later or resumes after a stop. */
export const RELAY_ACTOR: Actor = { type: "user" };

export function isEnd(position: number): boolean {
  return position === CLOSED || position === OPEN;
}

/** The time from one end to the other. */
export function travelMsOf(
  { closeTravelSeconds, travelSeconds = 1 }: DeviceSettings,
  direction: Direction,
): number {
  return (direction === "closing" ? (closeTravelSeconds ?? travelSeconds) : travelSeconds) * 1_000;
}
