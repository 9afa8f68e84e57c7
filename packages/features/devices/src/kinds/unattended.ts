// How long an output may stay on while no peer controls it.
import { type DeviceSettings, isHazardousClass } from "../contract/index.ts";

/** Long enough for a crashed peer to restart, so that a light does not go out. */
const HARMLESS_OUTPUT_MS = 90_000;

/**
 * An output's `unattendedSeconds`, or its default.
 *
 * @param definition a device's record or plan, or one relay of a cover
 * @param options `isRegulated` says whether a thermostat switches the output, or a rule can block it
 * @returns milliseconds, or Infinity for ever. With 0, the output is made safe as soon as the peer is found dead or hung.
 */
export function unattendedMsOf(
  { settings }: { readonly settings: DeviceSettings },
  { isRegulated }: { readonly isRegulated: boolean },
): number {
  const { unattendedSeconds } = settings;
  if (unattendedSeconds === "forever") return Infinity;
  if (unattendedSeconds !== undefined) return unattendedSeconds * 1_000;
  return isRegulated || isHazardous(settings) ? 0 : HARMLESS_OUTPUT_MS;
}

/** This includes a cover's relays, because each has an interlock or a pulse. */
function isHazardous(settings: DeviceSettings): boolean {
  const { interlock, kind, maxOnSeconds, pulseMs } = settings;
  const hasMotor = kind === "servo" || kind === "cover";
  const hasLimit = (maxOnSeconds ?? pulseMs ?? interlock) !== undefined;
  return hasMotor || hasLimit || isHazardousClass(settings.class);
}
