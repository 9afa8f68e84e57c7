// The one policy for outputs, whether they are wired, scripted or on MQTT: how long one may stay on while no peer controls it,
// and whether it comes back on afterwards.
import type { ResumeClass } from "@pi-controller/device-model/snapshot";
import { type DeviceSettings, isHazardousClass } from "../contract/index.ts";

/** Long enough for a crashed peer to restart, so that an output without a class does not go off. */
const HARMLESS_OUTPUT_MS = 90_000;

/** How an output is being used. */
export interface OutputUse {
  /** Whether a thermostat switches it, or a rule can block it. */
  readonly isRegulated: boolean;
  readonly hasThermostat?: boolean;
  /** Whether it is on only for a time, or until a rule ends its run. */
  readonly isTemporary?: boolean;
  /** Whether its command to be on outlasts any outage although it fails safe. See `returnsDespiteBlocks`. */
  readonly isLasting?: boolean;
  /** Whether it was found on, or somebody has switched it on without a time. */
  readonly isManual?: boolean;
  /** Whether a thermostat's minimum off time applies before it goes on again. */
  readonly needsRest?: boolean;
}

/**
 * An output's `unattendedSeconds`, or its default.
 *
 * @param definition a device's record or plan, or one relay of a cover
 * @returns milliseconds, or Infinity for ever. With 0, the output is made safe as soon as the peer is found dead or hung.
 */
export function unattendedMsOf(
  { settings }: { readonly settings: DeviceSettings },
  { isRegulated, isTemporary = false }: OutputUse,
): number {
  const { unattendedSeconds } = settings;
  if (unattendedSeconds === "forever") return Infinity;
  if (unattendedSeconds !== undefined) return unattendedSeconds * 1_000;
  if (isRegulated || isHazardous(settings)) return 0;
  const { afterRestart, mqtt } = settings;
  // A plug has its own power, and may feed a freezer whatever its class. On a pin, what the guard ends during a hang stays off.
  const mayStayOn =
    mqtt === undefined ? comesBack(settings) && settings.class !== "siren" : mqtt.timer !== true;
  const isIndependent = mayStayOn && afterRestart !== "off" && !isTemporary;
  return isIndependent ? Infinity : HARMLESS_OUTPUT_MS;
}

/** Whether an output is switched off whenever there is doubt about it, and needs a deadline that holds without the peer. */
export function failsSafe(settings: DeviceSettings, { isRegulated }: OutputUse): boolean {
  const { interlock, pulseMs, unattendedSeconds } = settings;
  if ((interlock ?? pulseMs) !== undefined || unattendedSeconds === 0) return true;
  return unattendedSeconds !== "forever" && (isRegulated || isHazardous(settings));
}

/** Whether an output comes back as it was, unless its owner says otherwise. One without a class may be a heater. */
export function comesBack(settings: DeviceSettings): boolean {
  return (
    settings.class !== undefined && !failsSafe(settings, { isRegulated: false }) && !isHazardous(settings)
  );
}

/** Whether its node decides on a plug after a power cut, so that it does not depend on the plug's own power-on setting. */
export function hasRestartPolicy(settings: DeviceSettings): boolean {
  return (
    settings.afterRestart !== undefined || comesBack(settings) || failsSafe(settings, { isRegulated: false })
  );
}

/** An output's `afterRestart`, or its default. For a plug, see also `keepsOwnState`. */
export function afterRestartOf(settings: DeviceSettings): NonNullable<DeviceSettings["afterRestart"]> {
  const { afterRestart, mqtt, pulseMs, virtual } = settings;
  if (afterRestart !== undefined) return afterRestart;
  // A virtual switch exists to remember its state.
  if (virtual === true) return pulseMs === undefined ? "last" : "off";
  return mqtt === undefined && comesBack(settings) ? "last" : "off";
}

/** Whether it is a plug or script that a restart does not switch off. During a pause it is off, so only the card knows that it was on. */
export function keepsOwnState(settings: DeviceSettings): boolean {
  const { afterRestart, mqtt, source } = settings;
  return (
    (mqtt ?? source) !== undefined &&
    afterRestart === undefined &&
    !failsSafe(settings, { isRegulated: false })
  );
}

/** Whether an output on MQTT that a rule switches off relies on that rule. Without a class that says so, it may still be a heater. */
export function reliesOnOffRule(settings: DeviceSettings): boolean {
  return settings.class !== "light" && settings.unattendedSeconds !== "forever";
}

/** Whether an output on MQTT that fails safe only for its blocks comes back on once they can be checked again. It may be a freezer. */
export function returnsDespiteBlocks(settings: DeviceSettings): boolean {
  const { afterRestart, mqtt, unattendedSeconds } = settings;
  if (mqtt === undefined || afterRestart === "off" || unattendedSeconds === "forever") return false;
  return !failsSafe(settings, { isRegulated: false });
}

/** Whether a plug is set to stay off after its own power cut, which ends its timer. A block alone is no reason: see `returnsDespiteBlocks`. */
export function mustStartOff(settings: DeviceSettings, { hasThermostat = false }: OutputUse): boolean {
  return failsSafe(settings, { isRegulated: hasThermostat });
}

/** Whether the owner has asked for the output to come back on after a power cut. */
export function returnsAfterRestart({ afterRestart }: DeviceSettings): boolean {
  return afterRestart === "on" || afterRestart === "last";
}

/** Warnings about an output that is off although nobody has asked for that. */
export const LEFT_OFF = {
  wasOn: "It was on before its node restarted, and has not been switched on again",
  withoutClass:
    "It was on before its node restarted, and has not been switched on again. If it is safe for it to come back by itself, give it a class such as cooler or outlet",
  stopped: "It was on before outputs were stopped, and has not been switched on again",
  unexplained:
    "It is off, and nothing here says why. A restart or upgrade of its node may have switched it off",
  restart:
    "It was switched off after an outage, in case a rule would have done so meanwhile. For a freezer, set unattended: forever",
} as const;

export const UNATTENDED_FOREVER =
  "With unattended: forever, nothing switches it off if its node fails. Remove that setting, or set maxOn";

/** Undefined unless it is a heater, pump or valve that may stay on without any limit. */
export function unattendedWarningOf(settings: DeviceSettings): string | undefined {
  const isUnlimited =
    settings.unattendedSeconds === "forever" && (settings.maxOnSeconds ?? settings.pulseMs) === undefined;
  return isUnlimited && isHazardousClass(settings.class) ? UNATTENDED_FOREVER : undefined;
}

/** The risk if a device resumes its work after an outage. @param options as for `unattendedMsOf` */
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
