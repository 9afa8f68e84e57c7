// How an output on MQTT reacts when contact is lost, or the device does something unexpected. These are pure functions.
import { type DeviceSettings, isHazardousClass } from "../../contract/index.ts";
import { failsSafe, type OutputUse, returnsAfterRestart } from "../../kinds/unattended.ts";
import type { Traits } from "../../mqtt/dialects/dialect.ts";

/**
 * Possible causes of a change, other than somebody's wish:
 * - `start`: the device has booted or reconnected. It then also obeys any command that the broker has retained.
 * - `absence`: it was out of reach.
 * - `timer`: the timer that we had set has run out.
 * - `unseen`: only a question has revealed the change, so its report was lost.
 */
export type Doubt = "start" | "absence" | "timer" | "unseen";

/** A device that had confirmed its state now reports the opposite. */
export interface Surprise {
  readonly isOn: boolean;
  readonly doubt: Doubt | undefined;
  /** Whether the state before came from a command of ours, and not from the device. */
  readonly wasCommanded: boolean;
}

export interface Profile {
  readonly settings: DeviceSettings;
  readonly traits: Traits;
  readonly use: OutputUse;
}

/** `follow` takes the change as a command, `restore` sends the wanted state again, and `interrupt` treats it like a pin's fault. */
export type Response = "follow" | "restore" | "interrupt";

export function responseTo(surprise: Surprise, profile: Profile): Response {
  if (surprise.doubt === undefined) return "follow";
  if (failsSafe(profile.settings, profile.use)) {
    if (profile.use.isLasting !== true) return "interrupt";
    if (surprise.isOn) return "restore";
  }
  if (!surprise.isOn && profile.use.needsRest === true) return "interrupt";
  const isAccident = surprise.isOn ? wentOnByAccident : wentOffByAccident;
  return isAccident(surprise, profile) ? "restore" : "follow";
}

function wentOnByAccident({ doubt, wasCommanded }: Surprise, { settings }: Profile): boolean {
  if (isHazardousClass(settings.class)) return wasCommanded || !returnsAfterRestart(settings);
  // A bulb behind a wall switch starts because somebody wants light.
  const isLight = settings.class === "light" || settings.kind === "dimmer";
  return doubt !== "unseen" && wasCommanded && !isLight && settings.unattendedSeconds !== "forever";
}

function wentOffByAccident({ doubt, wasCommanded }: Surprise, { settings, traits }: Profile): boolean {
  if (doubt === "timer") return true;
  // Switching it on again would override the device's own settings.
  if ((traits.maxOnMs ?? Infinity) !== Infinity) return false;
  if (returnsAfterRestart(settings)) return true;
  // That setting may be meant for a heater on another relay.
  const mayShare = settings.class === "cooler" || traits.otherPartsOn !== undefined;
  const isMeantToStartOff = traits.startsOff === true && !wasCommanded && !mayShare;
  if (isHazardousClass(settings.class) || isMeantToStartOff) return false;
  return doubt !== "unseen";
}
