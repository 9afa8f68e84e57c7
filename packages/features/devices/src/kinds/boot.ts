// What a device's outputs do while its Pi boots or is shut down.
import type { BootLevel, HeaderPin } from "@pi-controller/hardware/schemas";
import { type Device, type DeviceSettings, isOutput } from "../contract/index.ts";

export type BootWiring = Pick<
  DeviceSettings,
  "activeLow" | "closeGpio" | "expander" | "gpio" | "kind" | "openGpio"
>;
export type HeaderPulls = readonly Pick<HeaderPin, "gpio" | "powerUpPull">[];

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

/**
 * Explains why a device can be on while its Pi boots or is shut down, and what to do about it.
 *
 * Expanders get no warning: an MCP's pins have no pull at power-on, and a PCF, whose pins are high, must be active-low.
 *
 * @param header the pins of the device's node; empty if the board is unknown
 * @returns undefined if nothing is known to switch it on
 */
export function bootWarningOf(wiring: BootWiring, header: HeaderPulls): string | undefined {
  // A servo moves on pulses, not on a level.
  const outputs = wiring.kind === "servo" ? [] : bootLevelsOf(wiring);
  const pins = header.filter((pin) => outputs.some(({ gpio }) => gpio === pin.gpio));
  const [onPull, offPull, examples] =
    wiring.activeLow === true ? ["down", "up", "GPIO5 or GPIO6"] : ["up", "down", "GPIO16 to GPIO27"];
  const pulledOn = pins.filter(({ powerUpPull }) => powerUpPull === onPull).map(({ gpio }) => `GPIO${gpio}`);
  const advice = `Use a pin that is pulled ${offPull}, such as ${examples}`;
  if (pulledOn.length > 0) {
    const [verb, what] = pulledOn.length === 1 ? ["is", "the output"] : ["are", "both relays"];
    return `${pulledOn.join(" and ")} ${verb} pulled ${onPull} at power-on, which can switch ${what} on while the Pi boots, and for as long as it is shut down. ${advice}.`;
  }
  return pins.some(({ gpio }) => gpio === CONSOLE_TX_GPIO)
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
