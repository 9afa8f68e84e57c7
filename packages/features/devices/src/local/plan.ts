// Checks a device's settings, and works out its channels and the hardware that it occupies.

import {
  classesOf,
  type DeviceKind,
  type DeviceNames,
  hasEvents,
  LAST_EVENT,
  ORIGINAL_NAMES,
} from "@pi-controller/device-model";
import { busResourcesOf } from "@pi-controller/hardware/schemas";
import { MeshError } from "@pi-controller/schema";
import {
  type DeviceSettings,
  originOf,
  type SettingName,
  scriptSettings,
  settingsOfKind,
} from "../contract/index.ts";
import { counterKind } from "../kinds/counter.ts";
import { coverKind } from "../kinds/cover.ts";
import { addressOf, contestedAddress } from "../kinds/expander.ts";
import { buttonKind, contactKind } from "../kinds/inputs.ts";
import {
  type DevicePlan,
  invalid,
  type Kind,
  NO_RESOURCE,
  type Part,
  type PinTerms,
  type Surroundings,
} from "../kinds/kind.ts";
import { numberKind } from "../kinds/number.ts";
import { dimmerKind, servoKind, switchKind } from "../kinds/outputs.ts";
import { ONE_WIRE, sensorKind } from "../kinds/sensor.ts";
import { sequenceKind } from "../kinds/sequence.ts";
import { thermostatKind } from "../kinds/thermostat.ts";
import type { DeviceRecord } from "../records.ts";

const kinds: Readonly<Record<DeviceKind, Kind>> = {
  switch: switchKind,
  dimmer: dimmerKind,
  servo: servoKind,
  contact: contactKind,
  button: buttonKind,
  counter: counterKind,
  sensor: sensorKind,
  number: numberKind,
  thermostat: thermostatKind,
  cover: coverKind,
  sequence: sequenceKind,
};

/** @throws MeshError INVALID_ARGUMENT that names the field; FAILED_PRECONDITION for a second thermostat on an output */
export async function planDevice(settings: DeviceSettings, surroundings: Surroundings): Promise<DevicePlan> {
  const { kind } = settings;
  if (settings.mqtt !== undefined) (await import("../kinds/mqtt.ts")).checkMqtt(settings, settings.mqtt);
  for (const [field, value] of Object.entries(settings)) {
    if (value !== undefined && !settingsOfKind[kind].includes(field as SettingName)) {
      throw invalid(field, `does not apply to a ${kind}`);
    }
  }
  if (settings.source === "command" || scriptSettings[kind]?.some((name) => settings[name] !== undefined))
    (await import("../kinds/script.ts")).checkScript(settings, surroundings);
  if (settings.class !== undefined && !classesOf(kind).includes(settings.class)) {
    throw invalid("class", `must be one of ${classesOf(kind).join(", ")} for a ${kind}`);
  }
  for (const [name, { decimals, type, unit }] of Object.entries(settings.channels ?? {})) {
    if ((kind !== "sensor" || originOf(settings) === undefined) && (decimals ?? type ?? unit) !== undefined)
      throw invalid(`channels.${name}`, "can only have a unit, type or decimals on a sensor with a source");
  }
  const plan = await kinds[kind].plan(settings, surroundings);
  const names = plan.channels.map(({ name }) => name);
  const stray = Object.keys(settings.channels ?? {}).find((name) => !names.includes(name));
  if (stray !== undefined) {
    throw invalid(`channels.${stray}`, `is not a channel of this ${kind}, which has ${names.join(", ")}`);
  }
  const showable = hasEvents({ kind, channels: plan.channels }) ? [...names, LAST_EVENT] : names;
  if (settings.show !== undefined && !showable.includes(settings.show))
    throw invalid("show", `must be one of ${showable.join(", ")} for this ${kind}`);
  return plan;
}

/** The pieces of hardware that a device occupies. Most devices are their own only part. */
export function partsOf(plan: DevicePlan): readonly Part[] {
  if (plan.settings.mqtt !== undefined) return [plan];
  return kinds[plan.settings.kind].parts?.(plan.settings) ?? [plan];
}

/** @returns undefined for a device or part that needs no reservation of its own */
export function termsOf(plan: DevicePlan): PinTerms | undefined {
  const { kind, mqtt, source } = plan.settings;
  return (mqtt ?? source) === undefined ? kinds[kind].terms?.(plan) : undefined;
}

/** The pins, addresses and buses that a device's command uses. Its service reserves them. */
export function scriptPartsOf({
  settings: { busDevices = [], deviceFiles = [], gpios = [], kind },
}: DevicePlan): Part[] {
  const onBuses = busResourcesOf(deviceFiles, busDevices).map((resource): Part => {
    const field = busDevices.includes(resource) ? "busDevices" : "deviceFiles";
    return { settings: { kind }, channels: [], resource, field };
  });
  const pins = gpios.map(
    (gpio): Part => ({ settings: { kind, gpio }, channels: [], resource: `GPIO${gpio}`, field: "gpios" }),
  );
  return [...onBuses, ...pins];
}

/** Whether two resources are the same, or one is a whole I2C bus and the other is on it. */
export function overlaps(one: string, other: string): boolean {
  return one === other || isOnBus(one, other) || isOnBus(other, one);
}

function isOnBus(resource: string, bus: string): boolean {
  return bus.startsWith("i2c-") && addressOf(resource).address.startsWith(`${bus}:`);
}

/**
 * Finds conflicts among a node's devices, including those that reservations miss because a kernel driver has the pin.
 *
 * @throws MeshError ALREADY_EXISTS
 */
export function checkWiring(
  plan: DevicePlan,
  others: readonly Omit<DeviceRecord, "id" | "revision">[],
  { nameOf }: Pick<DeviceNames, "nameOf"> = ORIGINAL_NAMES,
): void {
  const allPartsOf = (each: DevicePlan): Part[] => [...partsOf(each), ...scriptPartsOf(each)];
  const taken = others.flatMap((other) =>
    allPartsOf(other).map((part) => ({ ...part, name: nameOf(other.name) })),
  );
  for (const part of allPartsOf(plan)) checkPart(part, taken);
}

function checkPart(plan: Part, others: readonly (Part & { readonly name: string })[]): void {
  if (plan.resource === NO_RESOURCE) return;
  const headerPinOf = ({ settings }: DevicePlan) =>
    settings.expander === undefined ? settings.gpio : undefined;
  const gpio = headerPinOf(plan);
  const isOneWire = ({ resource }: DevicePlan) => resource.startsWith(ONE_WIRE);
  for (const other of others) {
    const address = contestedAddress(plan.resource, other.resource);
    if (address !== undefined)
      throw usedBy(other.name, address, plan.field === "busDevices" ? plan.field : "address");
    if (isOnBus(other.resource, plan.resource))
      throw usedBy(
        other.name,
        plan.resource,
        fieldOf(plan),
        "To share the bus, name the script's addresses in busDevices",
      );
    if (isOnBus(plan.resource, other.resource))
      throw usedBy(
        other.name,
        other.resource,
        fieldOf(plan),
        `To share the bus, name the addresses of ${other.name} in its busDevices`,
      );
    const isSamePin =
      gpio !== undefined && gpio === headerPinOf(other) && !(isOneWire(plan) && isOneWire(other));
    if (!isSamePin && other.resource !== plan.resource) continue;
    throw usedBy(other.name, isSamePin ? `GPIO${gpio}` : plan.resource, fieldOf(plan));
  }
}

function usedBy(device: string, resource: string, field: SettingName, advice?: string): MeshError {
  const message = `${resource} is used by the device ${device}${advice === undefined ? "" : `. ${advice}`}`;
  return new MeshError("ALREADY_EXISTS", message, { fields: [{ field, message }], reason: "PIN_RESERVED" });
}

/** The setting that chooses a part's resource. */
export function fieldOf({ field, resource }: Part): SettingName {
  if (field !== undefined) return field;
  if (resource.startsWith("i2c")) return "address";
  if (resource.startsWith("spi")) return "chipSelect";
  return resource.startsWith(ONE_WIRE) ? "serial" : "gpio";
}
