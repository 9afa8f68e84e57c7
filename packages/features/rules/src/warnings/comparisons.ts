// What the result of comparing a device says about its value.
import { crc32 } from "node:zlib";
import { channelOf, type DeviceInfo, meansOn } from "@pi-controller/device-model";
import { type Condition, comparesMode, type DeviceLookup } from "../contract/index.ts";
import { between, complement, EVERYTHING, exactly, fromTo, intersection, type Ranges } from "./ranges.ts";
import { ALWAYS, type Formula } from "./solver.ts";

const MODES = ["off", "manual", "auto"];
const BINARY: Ranges = [...exactly(0), ...exactly(1)];

interface Quantity {
  readonly variable: string;
  /** The values that it can have. */
  readonly within: Ranges;
}

/**
 * Ignores the comparison's duration and hysteresis. It says nothing about a device that is missing or hidden.
 *
 * @param margin widens the thresholds
 */
export function comparisonFormula(
  condition: Condition,
  result: boolean,
  { deviceOf, margin = 0 }: { readonly deviceOf: DeviceLookup; readonly margin?: number },
): Formula {
  const { above, below, channel, is } = condition;
  const device = deviceOf(condition.device ?? "");
  const quantity = quantityOf(device, channel);
  if (device === undefined || quantity === undefined) return ALWAYS;
  if (is !== undefined) return stateFormula(condition, result, { device, quantity });
  const sides = (
    [
      [above, 1],
      [below, -1],
    ] as const
  ).flatMap(([limit, sign]) => {
    if (limit === undefined) return [];
    if (typeof limit === "number") return constrained(quantity, beyond(limit - sign * margin, sign), result);
    const other = quantityOf(deviceOf(limit), undefined);
    return other === undefined ? ALWAYS : relationFormula([quantity, other], result, { margin, sign });
  });
  return result ? { all: sides } : { any: sides };
}

function stateFormula(
  condition: Condition,
  result: boolean,
  { device, quantity }: { readonly device: DeviceInfo; readonly quantity: Quantity },
): Formula {
  const { channel, is = "" } = condition;
  if (comparesMode(condition, device)) {
    const mode = { variable: `mode of ${device.name}`, within: MODES.flatMap((_, index) => exactly(index)) };
    return constrained(mode, is === "on" ? complement(exactly(0)) : exactly(MODES.indexOf(is)), result);
  }
  const wantsOn = meansOn(is, channelOf(device, channel, "trigger"));
  if (wantsOn === undefined) return ALWAYS;
  const state = constrained(quantity, exactly(0), wantsOn !== result);
  return wantsOn === result ? { all: [state, holdsInterlock(device)] } : state;
}

/** An interlock is a variable that names the output that is on. Two names with the same checksum only cost a warning. */
function holdsInterlock({ interlock, name, node }: DeviceInfo): Formula {
  return interlock === undefined
    ? ALWAYS
    : { variable: `interlock ${interlock} on ${node}`, within: exactly(crc32(name)) };
}

/** Two devices are compared through a variable for their difference, and through the range of the second. */
function relationFormula(
  [one, other]: readonly [Quantity, Quantity],
  result: boolean,
  { margin, sign }: { readonly margin: number; readonly sign: number },
): Formula {
  const difference = {
    variable: [one.variable, other.variable].sort().join(" minus "),
    within: one.variable === other.variable ? exactly(0) : EVERYTHING,
  };
  const direction = one.variable < other.variable ? sign : -sign;
  const easiestLimit = other.within.at(sign > 0 === result ? 0 : -1) ?? 0;
  return {
    all: [
      constrained(difference, beyond(-direction * margin, direction), result),
      constrained(one, beyond(easiestLimit - sign * margin, sign), result),
    ],
  };
}

function beyond(limit: number, sign: number): Ranges {
  return sign > 0 ? between(limit, Infinity) : between(-Infinity, limit);
}

function constrained({ variable, within }: Quantity, values: Ranges, isAmong: boolean): Formula {
  return { variable, within: intersection(within, isAmong ? values : complement(values)) };
}

function quantityOf(device: DeviceInfo | undefined, name: string | undefined): Quantity | undefined {
  const channel = channelOf(device, name, "trigger");
  if (device === undefined || channel === undefined) return undefined;
  const variable = `${device.name}/${channel.name}`;
  // A standing rule can set a thermostat's target beyond its limits.
  if (device.kind === "thermostat" && channel.name === "target") return { variable, within: EVERYTHING };
  const { max = Infinity, min = -Infinity, type } = channel;
  return { variable, within: type === "binary" ? BINARY : fromTo(min, max) };
}
