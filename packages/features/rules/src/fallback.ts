// What a rule does with each of its outputs while its input is lost. Safe to import in a browser.
import { type DeviceInfo, type FallbackDemand, isHazardousClass } from "@pi-controller/device-model";
import type { Keep, RuleSpec } from "./contract/schemas.ts";
import { isOff, settingsOf } from "./contract/uses.ts";

export type Fallback = FallbackDemand["value"] | "keep";

/**
 * A triggered rule's `onStale`, or else the default for this output. By default the rule withdraws its own command. A cut-off,
 * such as "when the tank is empty, switch the pump off", has none to withdraw, and must not let the pump run unwatched.
 */
export function fallbackOf(spec: RuleSpec, output: string, info: DeviceInfo | undefined): Fallback {
  if (spec.onStale !== undefined) return spec.onStale;
  if (onlyPauses(spec, output)) return "keep";
  const isCutOff = settingsOf(spec).every(({ device, value }) => device !== output || isOff(value));
  if (!isCutOff) return "withdraw";
  return mayDoDamage(info) ? "off" : "keep";
}

/** Whether an entry of `keep` applies while the condition is unknown. With `onStale: keep`, that depends on the past instead. */
export function appliesWhileUnknown(
  { onStale }: RuleSpec,
  { value }: Keep,
  info: DeviceInfo | undefined,
): boolean {
  if (onStale === undefined) return isOff(value) && mayDoDamage(info);
  return isOff(value) === (onStale === "off");
}

/** Whether the rule switches an output off only for a while: for a given time, or until a later action. */
export function onlyPauses(spec: RuleSpec, output: string): boolean {
  const settings = settingsOf(spec).filter(({ device }) => device === output);
  const [first, last] = [settings.at(0), settings.at(-1)];
  if (first === undefined || last === undefined || !isOff(first.value)) return false;
  if (!isOff(last.value)) return last.forSeconds === undefined;
  return settings.every(({ forSeconds, value }) => isOff(value) && forSeconds !== undefined);
}

/** Whether a device follows the fallback of a triggered rule. An unknown device is taken for a switch. */
export function takesFallback(info: DeviceInfo | undefined): boolean {
  return ["switch", "dimmer", "servo"].includes(info?.kind ?? "switch");
}

/** An output without a class may be a heater, pump or valve, and a thermostat may run one. */
export function mayDoDamage(info: DeviceInfo | undefined): boolean {
  return info?.class === undefined ? info?.kind !== "number" : isHazardousClass(info.class);
}
