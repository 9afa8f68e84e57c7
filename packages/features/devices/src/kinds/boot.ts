// What a device's outputs do while its Pi boots or is shut down.
import type { BootLevel, HeaderPin } from "@pi-controller/hardware/schemas";
import { type Device, type DeviceSettings, isHazardousClass, isOutput } from "../contract/index.ts";

export type BootWiring = Pick<
  DeviceSettings,
  "activeLow" | "class" | "closeGpio" | "expander" | "gpio" | "interlock" | "kind" | "openGpio" | "pulseMs"
>;
export type HeaderPulls = readonly (Pick<HeaderPin, "gpio" | "powerUpPull"> &
  Partial<Pick<HeaderPin, "bus" | "reservation" | "reservedFor">>)[];

/** The serial console transmits on this pin, which is high while it is idle. */
const CONSOLE_TX_GPIO = 14;

/** The level that means "off", for each of a device's outputs on the header. The firmware cannot reach an expander. */
export function bootLevelsOf({
  activeLow,
  closeGpio,
  expander,
  gpio,
  kind,
  openGpio,
}: BootWiring): BootLevel[] {
  if (expander !== undefined || !(isOutput(kind) || kind === "cover")) return [];
  const level = activeLow === true ? "high" : "low";
  return [gpio, openGpio, closeGpio].flatMap((pin) => (pin === undefined ? [] : { gpio: pin, level }));
}

/** The power-on pull that keeps an output off. */
function offPullOf({ activeLow }: BootWiring): "up" | "down" {
  return activeLow === true ? "up" : "down";
}

/** The pins whose power-on pull switches a device on. A servo moves on pulses, not on a level. */
export function pinsPulledOn(wiring: BootWiring, header: HeaderPulls): number[] {
  const outputs = wiring.kind === "servo" ? [] : bootLevelsOf(wiring);
  const onPull = offPullOf(wiring) === "up" ? "down" : "up";
  return outputs
    .map(({ gpio }) => gpio)
    .filter((gpio) => header.some((pin) => pin.gpio === gpio && pin.powerUpPull === onPull));
}

/** Whether it can do damage by being on while its Pi is shut down. */
export function needsOffPull(wiring: BootWiring): boolean {
  const hasLimit = (wiring.interlock ?? wiring.pulseMs) !== undefined;
  return wiring.kind === "cover" || hasLimit || isHazardousClass(wiring.class);
}

/**
 * Why a device cannot have its pins, with the free ones that work.
 *
 * @param former the wiring that it has so far, and may keep
 */
export function bootRefusalOf(
  wiring: BootWiring,
  header: HeaderPulls,
  former?: BootWiring,
): { readonly field: "gpio" | "openGpio" | "closeGpio"; readonly message: string } | undefined {
  const unsafeIn = (each?: BootWiring) => (each && needsOffPull(each) ? pinsPulledOn(each, header) : []);
  const gpio = unsafeIn(wiring).find((each) => !unsafeIn(former).includes(each));
  if (gpio === undefined) return undefined;
  const offPull = offPullOf(wiring);
  const free = header
    .filter((pin) => pin.powerUpPull === offPull && pin.gpio !== CONSOLE_TX_GPIO)
    .filter(({ bus, reservation, reservedFor }) => (bus ?? reservation ?? reservedFor ?? null) === null)
    .flatMap((pin) => pin.gpio ?? [])
    .sort((one, other) => one - other);
  const advice =
    free.length === 0
      ? `No pin that is pulled ${offPull} is free, so free one, or use an expander`
      : `Use a free pin that is pulled ${offPull}: ${free.map((each) => `GPIO${each}`).join(", ")}`;
  const what =
    wiring.kind === "cover" ? "cover's relay" : isHazardousClass(wiring.class) ? wiring.class : "output";
  return {
    field: (["openGpio", "closeGpio"] as const).find((field) => wiring[field] === gpio) ?? "gpio",
    message: `GPIO${gpio} is pulled ${offPull === "up" ? "down" : "up"} at power-on, which can switch the ${what} on for as long as the Pi is shut down. ${advice}`,
  };
}

/**
 * Explains why a device can be on while its Pi boots or is shut down, and what to do about it.
 *
 * Expanders get no warning: an MCP's pins have no pull at power-on, and a PCF, whose pins are high, must be active-low.
 *
 * @param header the pins of the device's node; empty if the board is unknown
 * @returns undefined if nothing is known to switch it on
 */
export function bootWarningOf(wiring: BootWiring, header: HeaderPulls): string | undefined {
  if (wiring.kind === "servo" || header.length === 0) return undefined;
  const [onPull, offPull, examples] =
    wiring.activeLow === true ? ["down", "up", "GPIO5 or GPIO6"] : ["up", "down", "GPIO16 to GPIO27"];
  const pulledOn = pinsPulledOn(wiring, header).map((gpio) => `GPIO${gpio}`);
  const advice = `Use a pin that is pulled ${offPull}, such as ${examples}`;
  if (pulledOn.length > 0) {
    const [verb, what] = pulledOn.length === 1 ? ["is", "the output"] : ["are", "both relays"];
    return `${pulledOn.join(" and ")} ${verb} pulled ${onPull} at power-on, which can switch ${what} on while the Pi boots, and for as long as it is shut down. ${advice}.`;
  }
  return bootLevelsOf(wiring).some(({ gpio }) => gpio === CONSOLE_TX_GPIO)
    ? `If the serial console is enabled, it drives GPIO${CONSOLE_TX_GPIO}, which can switch the output on while the Pi boots. Use another pin, such as ${examples}.`
    : undefined;
}

/** Names those of a node's devices that its restart can switch on. @returns undefined if there are none */
export function restartWarningOf(devices: readonly Device[]): string | undefined {
  const names = devices.flatMap(({ bootWarning, displayName }) =>
    bootWarning === undefined ? [] : displayName,
  );
  return names.length === 0
    ? undefined
    : `Warning: these devices can switch on while their Pi boots: ${names.join(", ")}.`;
}
