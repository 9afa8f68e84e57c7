// How long an output may stay on while no peer controls it, and whether it may come back on afterwards.
import type { ResumeClass } from "@pi-controller/device-model/snapshot";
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

/** What is at stake if a device resumes its work after an outage. @param options as for `unattendedMsOf` */
export function resumeClassOf(settings: DeviceSettings, { isRegulated = false } = {}): ResumeClass {
  const isDoor = settings.kind === "cover" && ["door", "garage", "gate"].includes(settings.class ?? "");
  if (isDoor || settings.pulseMs !== undefined || settings.afterRestart === "off") return "never";
  return isRegulated || isHazardous(settings) ? "hazardous" : "harmless";
}

/** This includes a cover's relays, because each has an interlock or a pulse. */
function isHazardous(settings: DeviceSettings): boolean {
  const { interlock, kind, maxOnSeconds, pulseMs } = settings;
  const hasMotor = kind === "servo" || kind === "cover";
  const hasLimit = (maxOnSeconds ?? pulseMs ?? interlock) !== undefined;
  return hasMotor || hasLimit || isHazardousClass(settings.class);
}
