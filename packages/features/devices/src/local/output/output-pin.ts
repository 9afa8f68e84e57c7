import { COMPRESSOR_MIN_OFF_SECONDS } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";
import type { DevicesContext } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import { problemOf, timestamp } from "../driver.ts";
import type { HeldPin, RemoteChange } from "../reservations.ts";
import { isOn, restingValue, signalOf } from "../signals.ts";
import type { Decision, Facts } from "./decision.ts";
import { moved, type Position } from "./position.ts";

interface Components extends Pick<DevicesContext, "clock" | "now"> {
  readonly record: () => DeviceRecord;
}

/** Why an output's pin cannot be written. */
export interface Outage {
  readonly status: "stopped" | "failed";
  readonly error: MeshError;
}

/** Outputs are also stopped by the pause before a planned restart. */
export function isEmergencyStop(outage: Outage | undefined): boolean {
  return outage?.error.details.reason === "EMERGENCY_STOP";
}

/** By the status of the outage. Each completes "Off: ". */
export const OUTAGE_REASONS = { stopped: "outputs are stopped", failed: "it had a fault" } as const;

/** An output's pin, and what is known about it. During an outage it counts as off, so that it never jumps back on by itself. */
export class OutputPin {
  /** Undefined while the device starts, is being changed, or has no reservation. */
  held: HeldPin | undefined;
  position: Position;
  outage: Outage | undefined;
  /** Whether the pin is known to have the value of `position`. */
  isInSync = false;
  /** Whether the pin may be on. A killed peer can have left it that way. */
  isEnergized = true;
  offSinceMs = Number.NEGATIVE_INFINITY;
  /** See `usedBeforePause`. */
  usedMs = 0;
  readonly #components: Components;
  /** Lets a write detect that the pin was made safe while the write was in flight. */
  #resets = 0;
  #switchedMs = Number.NEGATIVE_INFINITY;

  constructor(components: Components) {
    this.#components = components;
    this.position = { value: restingValue(components.record().settings), onSinceMs: 0 };
  }

  /** When it last went on or off, by the monotonic clock. A device on MQTT may do so long after it was told to. */
  get switchedMs(): number {
    return Math.max(this.#switchedMs, this.held?.remote?.switchedMs ?? -Infinity);
  }

  set switchedMs(atMs: number) {
    this.#switchedMs = atMs;
  }

  /** See `RemoteSwitch.ownLimitMs`. */
  get ownLimitMs(): number {
    return this.held?.remote?.ownLimitMs ?? Infinity;
  }

  /** See `Facts.restMs`. A plug or script that is known to be running is not interrupted for a rest. */
  restMs(minOffSeconds = COMPRESSOR_MIN_OFF_SECONDS): number {
    const { settings } = this.#components.record();
    if (settings.class !== "cooler" || settings.virtual === true) return 0;
    return (this.held?.remote?.reported ?? 0) > 0 ? 0 : minOffSeconds * 1_000;
  }

  /** A resting cooler of unknown state is told nothing: "on" could restart a compressor that has just stopped, and "off" interrupt one. */
  needsWrite({ source, value }: Decision, { thermostat }: Facts): boolean {
    const remote = this.held?.remote;
    const mayRun =
      remote !== undefined && remote.reported === undefined && !remote.isDueOff && this.isEnergized;
    if (mayRun && source === "shortest-time" && thermostat === undefined) return false;
    return !this.isInSync || value !== this.position.value;
  }

  /** Never rejects: a failure sets `outage`, and a success clears it. `busy` means that the hardware's queue is full, and nothing has changed. */
  async write(held: HeldPin, decision: Decision): Promise<"written" | "refused" | "busy"> {
    const resets = this.#resets;
    this.isEnergized ||= isOn(decision);
    try {
      await held.write(signalOf(this.#components.record().settings, decision.value));
    } catch (error) {
      this.isInSync = false;
      if (error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED") return "busy";
      this.setOutage(error);
      return "refused";
    }
    if (resets !== this.#resets) return "refused";
    this.#move(decision);
    const { isApplied, restores } = decision.command ?? {};
    if (restores !== undefined && isApplied === false)
      this.position = { ...restores, value: decision.value, timedUntilMs: undefined };
    this.outage = undefined;
    this.isInSync = true;
    if (!isOn(decision)) this.noteOff();
    return "written";
  }

  /** A device on MQTT that has switched by itself may be on, until a write has shown otherwise. */
  follow(change: RemoteChange): void {
    if (change.type === "status") return;
    if (change.type === "dropped-out") return this.reset({ type: "restart" });
    this.isInSync = false;
    this.isEnergized = true;
    if (change.type === "interrupted") this.interrupt(change.fault);
  }

  /** Without a fault, it was stopped. The next write finds out by whom. */
  interrupt(fault: string | undefined): void {
    this.setOutage(
      fault ?? new MeshError("FAILED_PRECONDITION", "The output is stopped", { reason: "EMERGENCY_STOP" }),
    );
  }

  setOutage(error: unknown): void {
    const known = error instanceof MeshError ? error : new MeshError("UNAVAILABLE", problemOf(error));
    this.outage = { status: known.code === "FAILED_PRECONDITION" ? "stopped" : "failed", error: known };
    this.reset({ type: "stop" });
  }

  /** From now on the output counts as being in its safe state. */
  reset(by: Decision["by"]): void {
    this.#resets++;
    this.isInSync = false;
    this.#move({ value: restingValue(this.#components.record().settings), by });
  }

  /** The pin is known to be off. */
  noteOff(): void {
    if (this.isEnergized) this.offSinceMs = this.#components.clock.monotonic();
    this.isEnergized = false;
  }

  #move({ by, fade, value }: Pick<Decision, "by" | "fade" | "value">): void {
    const { clock, now } = this.#components;
    const nowMs = clock.monotonic();
    if (isOn({ value }) !== isOn(this.position)) this.switchedMs = nowMs;
    const position = moved(this.position, value, by, { nowMs, at: timestamp(now()) });
    this.position = fade === undefined ? position : { ...position, fadeLevel: fade.to || fade.from };
  }
}
