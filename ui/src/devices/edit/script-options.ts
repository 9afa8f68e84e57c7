// The options and texts of a device that is connected through a command.
import type { DeviceKind } from "@pi-controller/device-model";
import { isOutput, settingDefaults } from "@pi-controller/devices/contract";
import { fieldError } from "@pi-controller/schema";
import type { Values } from "./draft.ts";
import type { Option } from "./option.ts";

export const NO_GUARD =
  "The output guard cannot reach a command. If Pi-Controller crashes or hangs, or the command does, the device stays as it is, even beyond its longest time on.";

const SERIAL_PORTS: Option = {
  setting: "serialPorts",
  label: "Serial ports",
  fallback: "",
  advanced: true,
  hint: "Those that it opens, such as /dev/ttyUSB0.",
};

export function commandHintOf(kind: DeviceKind, isStream: boolean): string {
  if (kind === "button")
    return "It keeps running, and prints a line for each press: press, long, double, or the id of a card that its secrets list.";
  if (kind === "contact")
    return `It prints 1 or 0, or a word such as open${isStream ? ", on a line for each change" : ""}.`;
  if (!isOutput(kind))
    return `It prints a number, pairs such as power=5, or JSON${isStream ? ", on a line for each reading" : ""}.`;
  const value = kind === "dimmer" ? "a level from 0 to 100" : "1 or 0";
  return isStream
    ? `It reads a line for each change: ${value}.`
    : `$VALUE is ${value}, and $STATE is on or off.`;
}

export function scriptOptions(
  kind: DeviceKind,
  { deviceFiles = "", serialPorts, source, stream }: Values,
): readonly Option[] {
  if (source !== "command") return [];
  const isPolled = kind === "contact" && stream !== "true";
  const interval: Option = isPolled
    ? {
        setting: "intervalSeconds",
        label: "Reading interval",
        unit: "s",
        fallback: String(settingDefaults.intervalSeconds.sensor),
      }
    : {
        setting: "intervalSeconds",
        label: "Prints at least every",
        unit: "s",
        fallback: "",
        advanced: true,
        hint: "A longer silence counts as a hang.",
      };
  return [
    // A sensor has its own.
    ...(kind === "sensor" ? [] : [interval]),
    {
      setting: "busDevices",
      label: "I2C and SPI devices",
      fallback: "",
      advanced: !deviceFiles.includes("/dev/i2c-"),
      hint: "Such as i2c-1:0x3c. Without its addresses, it reserves a whole I2C bus.",
    },
    {
      setting: "gpios",
      label: "GPIOs",
      fallback: "",
      hint: "The pins to reserve for it, such as 23, 24.",
    },
    {
      setting: "timeoutSeconds",
      label: "Time limit",
      unit: "s",
      fallback: String(settingDefaults.timeoutSeconds),
      advanced: true,
    },
    // Its device files can name serial ports too, so only a device that has the older setting shows it.
    ...(serialPorts === undefined ? [] : [SERIAL_PORTS]),
  ];
}

/** @returns undefined if none were typed @throws MeshError INVALID_ARGUMENT for a line without a name, which it does not quote */
export function secretsOf({ secrets = "", source }: Values): Record<string, string> | undefined {
  const lines = secrets.split("\n").filter((line) => line.trim() !== "");
  if (source !== "command" || lines.length === 0) return undefined;
  const pairs = lines.map((line) => {
    const [, name, value = ""] = /^\s*(\w+)\s*=(.*)$/.exec(line) ?? [];
    if (name === undefined) throw fieldError("Invalid device", "secrets", "must be lines of NAME=value");
    return [name, value.trim()] as const;
  });
  return Object.fromEntries(pairs);
}
