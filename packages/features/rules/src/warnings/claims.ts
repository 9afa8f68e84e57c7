// What rules want of their outputs.
import type { DeviceInfo } from "@pi-controller/device-model";
import {
  type ActionOf,
  blocksOf,
  type DeviceLookup,
  isOff,
  type RuleSpec,
  type Value,
  withWaits,
} from "../contract/index.ts";

export interface Claim {
  readonly rule: RuleSpec;
  readonly device: DeviceInfo;
  readonly form: "block" | "keep" | "set" | "thermostat";
  /** A cover's ends are 0 and 100. A switch has only words, and a dimmer at zero is `off`. */
  readonly value: Value;
  /** The sum of the waits before it. */
  readonly afterSeconds: number;
  readonly forSeconds?: number | undefined;
}

/** In the order of the rule's actions. Missing and hidden devices are left out. */
export function claimsOf(rule: RuleSpec, deviceOf: DeviceLookup): Claim[] {
  const claims: Claim[] = [];
  let afterSeconds = 0;
  const add = (
    form: Claim["form"],
    entry: { device: string; value?: Value | undefined; forSeconds?: number | undefined },
  ): void => {
    const device = deviceOf(entry.device);
    const { forSeconds, value = "off" } = entry;
    if (device !== undefined)
      claims.push({ rule, device, form, value: standardValue(value, device), afterSeconds, forSeconds });
  };
  for (const entry of blocksOf(rule)) add("block", entry);
  for (const entry of rule.keep ?? []) add("keep", entry);
  if (rule.thermostat !== undefined) add("thermostat", { device: rule.thermostat.output, value: "on" });
  for (const action of withWaits(rule.actions ?? [])) {
    if (action.type === "wait") afterSeconds += leastSeconds(action.forSeconds);
    // A fade or a pause builds on the command before it, and so does not undo that.
    else if (action.type === "set" && !isRelative(action))
      add("set", {
        ...action,
        forSeconds: action.forSeconds === undefined ? undefined : leastSeconds(action.forSeconds),
      });
  }
  return claims;
}

/** A formula counts as a moment: it keeps two actions apart, and exceeds no time limit. */
function leastSeconds(duration: number | string): number {
  return typeof duration === "number" ? duration : 0.001;
}

function isRelative({ forSeconds, overSeconds, value }: ActionOf<"set">): boolean {
  return overSeconds !== undefined || (isOff(value) && forSeconds !== undefined);
}

/** The output that a claim is about in the end. */
export function outputOf({ device }: Claim): string {
  // A claim on one of two outputs does not compete with their thermostat.
  return device.thermostat === undefined || device.thermostat.cooler !== undefined
    ? device.name
    : device.thermostat.output;
}

/** Whether two commands are due together, and the later one cancels the earlier. */
export function undoes(later: Claim, earlier: Claim): boolean {
  if (later.device !== earlier.device || later.afterSeconds !== earlier.afterSeconds) return false;
  // "Off, on" starts a sequence over.
  if (later.device.kind === "sequence" && later.value === "on") return false;
  // A thermostat returns to the earlier target after a timed command, and remembers its target while it is off.
  const isThermostat = later.device.kind === "thermostat";
  if (isThermostat && later.forSeconds !== undefined) return false;
  const values = [later.value, earlier.value];
  if (values.every((value) => typeof value === "number")) return later.value !== earlier.value;
  if (values.every((value) => value === "toggle")) return true;
  return (
    values.includes("off") &&
    values.some((value) => value === "on" || (typeof value === "number" && !isThermostat))
  );
}

function standardValue(value: Value, { kind }: DeviceInfo): Value {
  if (kind === "cover") return value === "open" ? 100 : value === "close" ? 0 : value;
  if (value === 0 && (kind === "switch" || kind === "dimmer")) return "off";
  return value === 1 && kind === "switch" ? "on" : value;
}
