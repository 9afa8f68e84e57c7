// How a rule treats each of its outputs while its input is lost. Safe to import in a browser.
import { type DeviceInfo, type FallbackDemand, isHazardousClass } from "@pi-controller/device-model";
import type { Keep, RuleSpec } from "./contract/schemas.ts";
import { isOff, onlyPauses, settingsOf, watchedBy } from "./contract/uses.ts";

export type Fallback = FallbackDemand["value"] | "keep";

/**
 * A triggered rule's `onStale`, or else the default for this output. By default the rule withdraws its own command. A cut-off,
 * such as "when the tank is empty, switch the pump off", has none to withdraw, and must not let the pump run unwatched.
 */
export function fallbackOf(spec: RuleSpec, output: string, info: DeviceInfo | undefined): Fallback {
  if (spec.onStale !== undefined) return spec.onStale;
  if (onlyPauses(spec, output)) return "keep";
  const values = settingsOf(spec)
    .filter(({ device }) => device === output)
    .map(({ value }) => value);
  if (values.every(isOff)) return mayDoDamage(info) ? "off" : "keep";
  // The rule may have turned a heater down, and withdrawing that would turn it up again.
  return info?.kind === "dimmer" && isHazardousClass(info.class) ? "off" : "withdraw";
}

/** Whether a lost input leaves an output alone by default. A press is a person's wish, which does not depend on the button later. */
export function outlastsInput(
  spec: RuleSpec,
  output: string,
  deviceOf: (name: string) => DeviceInfo | undefined,
): boolean {
  const info = deviceOf(output);
  if (spec.onStale !== undefined || !takesFallback(info) || mayDoDamage(info)) return false;
  return watchedBy(spec).every((name) => deviceOf(name)?.kind === "button");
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

/** Whether a device follows the fallback of a triggered rule. An unknown device is taken for a switch. */
export function takesFallback(info: DeviceInfo | undefined): boolean {
  return ["switch", "dimmer", "servo"].includes(info?.kind ?? "switch");
}

/**
 * Whether `onStale: on` gives a shutter or a thermostat the rule's value. In a rule that also has a switch, dimmer or servo,
 * it means only those. A door never moves unexpectedly.
 */
export function fallsBackToValue(
  spec: RuleSpec,
  output: string,
  deviceOf: (name: string) => DeviceInfo | undefined,
): boolean {
  if (spec.onStale !== "on" || settingsOf(spec).some(({ device }) => takesFallback(deviceOf(device))))
    return false;
  const { cover, kind } = deviceOf(output) ?? {};
  return kind === "thermostat" || cover?.canStop === true;
}

/** The position or target that a triggered rule asks for without its input: its last one for the output, if that is fixed and lasts. */
export function fallbackValueOf(
  spec: RuleSpec,
  output: string,
  deviceOf: (name: string) => DeviceInfo | undefined,
): number | "open" | "close" | undefined {
  const { forSeconds, value } = settingsOf(spec).findLast(({ device }) => device === output) ?? {};
  if (forSeconds !== undefined || !fallsBackToValue(spec, output, deviceOf)) return undefined;
  return typeof value === "number" || value === "open" || value === "close" ? value : undefined;
}

/** An outlet, a thermostat or an output without a class may run a heater, pump or valve. */
export function mayDoDamage(info: DeviceInfo | undefined): boolean {
  if (info?.class === undefined) return info?.kind !== "number";
  return info.class === "outlet" || isHazardousClass(info.class);
}
