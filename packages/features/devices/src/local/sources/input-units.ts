// The units of a formula's inputs when it was saved. Its constants and its own unit only suit those.
import { channelOf, channelsInFormula, type DeviceDirectory, mapFormula } from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import { UNIT_PROBLEM_PREFIX } from "../../states.ts";

/** By input, such as `tank` or `air.humidity`. */
export type InputUnits = Readonly<Record<string, string>>;

export interface UnitChange {
  readonly input: string;
  readonly from: string;
  readonly to: string;
}

/** Leaves out the inputs that this node does not know now. */
export function inputUnitsOf(devices: Pick<DeviceDirectory, "get">, formula = ""): InputUnits {
  const entries = channelsInFormula(formula, (name) => devices.get(name)).flatMap(({ channel, device }) => {
    const info = devices.get(device);
    const read = channelOf(info, channel, "trigger");
    // A node takes over the name of a deleted device, and must not pass for that device's contact or switch.
    const unit = info?.isNode === true && read?.name === "online" ? "online/offline" : read?.unit;
    const input = channel === undefined ? device : `${device}.${channel}`;
    return unit === undefined ? [] : [[input, standardUnit(unit)] as const];
  });
  return Object.fromEntries(entries);
}

export function unitChanges(saved: InputUnits | undefined, current: InputUnits): UnitChange[] {
  const units = new Map(Object.entries(current));
  return Object.entries(saved ?? {})
    .map(([input, from]) => ({ input, from, to: units.get(input) ?? from }))
    .filter(({ from, to }) => from !== to);
}

export function describeUnitChange(
  { from, input, to }: UnitChange,
  { nameOf }: Pick<DeviceDirectory, "nameOf">,
): string {
  const change = `${UNIT_PROBLEM_PREFIX} ${mapFormula(input, nameOf)} has changed from ${from || "none"} to ${to || "none"}`;
  return `${change}. Check its formula and its unit, and save it again`;
}
