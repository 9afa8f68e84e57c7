// The meaning of a rule's devices when it was saved. A target of 68 means something else once its sensor reads °C.

import type { DeviceDirectory, DeviceInfo } from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import { inputOf, outputsOf, type RuleSpec } from "../contract/index.ts";
import { channelOf } from "../describe.ts";

/** By device, such as "a sensor of temperature in °F". The texts are stored and compared, so their form must not change. */
export type Meanings = Readonly<Record<string, string>>;

/** Leaves out the devices that this node does not know now. */
export function meaningsOf(devices: Pick<DeviceDirectory, "get">, spec: RuleSpec): Meanings {
  const input = inputOf(spec);
  const known = [...outputsOf(spec), input ?? ""].flatMap((name) => devices.get(name) ?? []);
  return Object.fromEntries(
    known.map((device) => [
      device.name,
      kindOf(device) + (device.name === input ? quantityOf(device, spec) : ""),
    ]),
  );
}

/** The first device whose meaning has changed. */
export function changedDevice(
  saved: Meanings,
  current: Meanings,
): { readonly name: string; readonly problem: string } | undefined {
  const name = Object.keys(current).find(
    (each) => Object.hasOwn(saved, each) && saved[each] !== current[each],
  );
  if (name === undefined) return undefined;
  return { name, problem: `${name} was ${saved[name]} when the rule was saved, and is now ${current[name]}` };
}

function kindOf({ kind, momentary }: DeviceInfo): string {
  return momentary === true ? `a momentary ${kind}` : `a ${kind}`;
}

/** Only a threshold or a target depends on the quantity and its unit. */
function quantityOf(device: DeviceInfo, { thermostat, when }: RuleSpec): string {
  if (when?.type === "change") return "";
  const name = when?.type === "reading" ? when.channel : thermostat?.channel;
  const channel = channelOf(device, name, thermostat === undefined ? "trigger" : "thermostat");
  if (channel === undefined) return ` without ${name}`;
  return channel.unit === "" ? ` of ${channel.name}` : ` of ${channel.name} in ${standardUnit(channel.unit)}`;
}
