// The meaning of a rule's devices when it was saved. A target of 68 means something else once its sensor reads °C.

import {
  type Channel,
  channelsInFormula,
  type DeviceDirectory,
  type DeviceInfo,
} from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import {
  type Condition,
  conditionOf,
  formulasOf,
  outputsOf,
  partsOf,
  type RuleSpec,
} from "../contract/index.ts";
import { channelOf } from "../describe.ts";

/** By device, such as "a sensor of temperature in °F". The texts are stored and compared, so their form must not change. */
export type Meanings = Readonly<Record<string, string>>;

/** Leaves out the devices that this node does not know now. */
export function meaningsOf(devices: Pick<DeviceDirectory, "get">, spec: RuleSpec): Meanings {
  const { thermostat, when } = spec;
  const input = thermostat?.sensor ?? (when && "device" in when ? when.device : undefined);
  const known = [...outputsOf(spec), input ?? ""].flatMap((name) => devices.get(name) ?? []);
  const entries = known.map(
    (device) =>
      [device.name, kindOf(device) + (device.name === input ? quantityOf(device, spec) : "")] as const,
  );
  return Object.fromEntries([...entries, ...conditionMeaningsOf(devices, spec)]);
}

/** Conditions and further triggers may read several channels of one device, so their keys are `DEVICE/CHANNEL`. */
function conditionMeaningsOf(
  devices: Pick<DeviceDirectory, "get">,
  spec: RuleSpec,
): (readonly [string, string])[] {
  const conditions = partsOf(conditionOf(spec)).map(({ condition }) => condition);
  const numbers = formulasOf(spec).flatMap(({ formula, role }) =>
    role === "text" ? [] : channelsInFormula(formula, (name) => devices.get(name)),
  );
  const triggers: Condition[] = (spec.orWhen ?? []).filter((when) => "device" in when);
  return [...conditions, ...numbers, ...triggers].flatMap(({ channel, device: name = "" }) => {
    const device = devices.get(name);
    if (device === undefined) return [];
    const quantity = describeChannel(channelOf(device, channel, "trigger"), channel);
    return [[`${name}/${channel ?? ""}`, kindOf(device) + quantity] as const];
  });
}

/** The first device whose meaning has changed. */
export function changedDevice(
  saved: Meanings,
  current: Meanings,
  { nameOf }: Pick<DeviceDirectory, "nameOf">,
): { readonly name: string; readonly problem: string } | undefined {
  const key = Object.keys(current).find(
    (each) => Object.hasOwn(saved, each) && saved[each] !== current[each],
  );
  if (key === undefined) return undefined;
  const [name = key] = key.split("/");
  return {
    name,
    problem: `${nameOf(name)} was ${saved[key]} when the rule was saved, and is now ${current[key]}`,
  };
}

function kindOf({ isNode, kind, momentary }: DeviceInfo): string {
  if (isNode === true) return "a node's sensor";
  return momentary === true ? `a momentary ${kind}` : `a ${kind}`;
}

/** Only a threshold or a target depends on the quantity and its unit. */
function quantityOf(device: DeviceInfo, { thermostat, when }: RuleSpec): string {
  if (when?.type === "change") return "";
  const name = when?.type === "reading" ? when.channel : thermostat?.channel;
  return describeChannel(channelOf(device, name, thermostat === undefined ? "trigger" : "thermostat"), name);
}

function describeChannel(channel: Channel | undefined, name: string | undefined): string {
  if (channel === undefined) return ` without ${name}`;
  return channel.unit === "" ? ` of ${channel.name}` : ` of ${channel.name} in ${standardUnit(channel.unit)}`;
}
