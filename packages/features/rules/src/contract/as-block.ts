// Turns a rule that keeps something off, which any command overrides, into a block.
import { channelOf, type DeviceInfo } from "@pi-controller/device-model";
import { partsOf } from "./conditions.ts";
import type { BlockEntry, Keep, RuleSpec } from "./schemas.ts";
import { conditionOf } from "./uses.ts";

export type DeviceLookup = (name: string) => DeviceInfo | undefined;

/** A cover that follows readings in these units gives shade or air, and people should be able to move it. */
const COMFORT_UNITS: readonly string[] = ["°C", "°F", "lx", "W/m²"];

/** The entries of a rule's `keep` that look like protections, as entries of a block. Unknown devices are left out. */
export function blockableOf(spec: RuleSpec, deviceOf: DeviceLookup): BlockEntry[] {
  return (spec.keep ?? []).flatMap(({ device, value }: Keep): BlockEntry[] => {
    const kind = deviceOf(device)?.kind;
    if (kind === "cover") {
      const isEnd = value === "open" || value === "close" || value === 0 || value === 100;
      return isEnd && readsHazard(spec, deviceOf) ? [{ device, value }] : [];
    }
    const isOff = value === "off" || (value === 0 && (kind === "switch" || kind === "dimmer"));
    return kind !== undefined && isOff ? [{ device }] : [];
  });
}

/** Moves the entries of `blockableOf` from `keep` to `block`. @returns undefined if there are none */
export function asBlock(spec: RuleSpec, deviceOf: DeviceLookup): RuleSpec | undefined {
  const entries = blockableOf(spec, deviceOf);
  if (entries.length === 0) return undefined;
  const { block = [], keep = [], ...rest } = spec;
  const kept = keep.filter(({ device }) => !entries.some((entry) => entry.device === device));
  return {
    ...rest,
    block: [...block, ...entries.map((entry) => (entry.value === undefined ? entry.device : entry))],
    // With `onStale: on`, its author has chosen to let the outputs run while the condition is unknown.
    ...(spec.onStale === "on" && block.length === 0 && { whileUnknown: "allow" }),
    ...(kept.length === 0 ? { onStale: "off" } : { keep: kept }),
  };
}

/** Whether the condition reads something like wind, rain or a door, and not just the time, a mode or the sunshine. */
function readsHazard(spec: RuleSpec, deviceOf: DeviceLookup): boolean {
  return partsOf(conditionOf(spec)).some(({ condition: { channel, device } }) => {
    const info = device === undefined ? undefined : deviceOf(device);
    if (info === undefined || !["contact", "counter", "sensor"].includes(info.kind)) return false;
    return !COMFORT_UNITS.includes(channelOf(info, channel, "trigger")?.unit ?? "");
  });
}
