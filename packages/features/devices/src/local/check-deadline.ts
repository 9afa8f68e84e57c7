import { timerRefusalOf } from "@pi-controller/device-model";
import { fieldError } from "@pi-controller/schema";
import { type DeviceSettings, sidesOf } from "../contract/index.ts";
import { failsSafe } from "../kinds/unattended.ts";
import { lacksTimer } from "../mqtt/address.ts";
import type { DeviceRecord } from "../records.ts";
import type { EditorComponents } from "./editor-components.ts";

type Components = Pick<EditorComponents, "devices" | "protections">;
type Device = Pick<DeviceRecord, "formerName" | "name" | "settings">;

/**
 * Refuses a new or edited device with which an output on MQTT has to fail safe, but has no timer. One that lacked it before
 * stays editable.
 *
 * @param before this node's devices without the change
 * @throws MeshError INVALID_ARGUMENT that names the field
 */
export function checkDeadline(components: Components, device: Device, before: readonly Device[]): void {
  const after = [...before.filter(({ name }) => name !== device.name), device];
  const known = withoutDeadline(components, before);
  const output = withoutDeadline(components, after).find((name) => !known.includes(name));
  if (output === undefined) return;
  const field = output === device.name ? "mqtt.timer" : fieldNaming(output, device.settings);
  throw fieldError("Invalid device", field, timerRefusalOf(output));
}

function withoutDeadline({ devices, protections }: Components, all: readonly Device[]): string[] {
  // A thermostat follows a rename afterwards, with an edit that must not count as a new use.
  const isRegulated = ({ formerName, name }: Device): boolean =>
    protections.find(name)?.canBeBlocked === true ||
    all.some(({ settings }) =>
      sidesOf(settings).some(({ output }) => output === name || output === formerName),
    ) ||
    devices
      .list()
      .some(({ definedByRule, thermostat }) => definedByRule !== undefined && thermostat?.output === name);
  return all
    .filter(
      (each) => lacksTimer(each.settings) && failsSafe(each.settings, { isRegulated: isRegulated(each) }),
    )
    .map(({ name }) => name);
}

function fieldNaming(output: string, thermostat: DeviceSettings): string {
  return (["heat", "cool"] as const).find((field) => thermostat[field] === output) ?? "output";
}
