import type { DeviceKind } from "@pi-controller/device-model";
import type { DeviceSettings } from "@pi-controller/devices/contract";
import { type HeaderPin, hexByte } from "@pi-controller/pins/contract";
import type { Chip, Wire } from "@pi-controller/sensors/contract";
import type { Connection } from "./wires.ts";

/** The settings that decide where the wires go. */
export type Wiring = Pick<DeviceSettings, "kind" | "expander" | "gpio" | "pull" | "bus" | "chipSelect">;

export function isWired({ kind, virtual }: Pick<DeviceSettings, "kind" | "virtual">): boolean {
  return kind !== "number" && kind !== "thermostat" && virtual !== true;
}

/** A device's pin or chip in a few words, such as `GPIO17` or `BME280 at 0x76`. */
export function connectionText(settings: DeviceSettings): string {
  const { chip, expander, gpio, address, serial } = settings;
  if (!isWired(settings)) return "None";
  if (expander !== undefined) {
    return `Pin ${gpio} of ${expander.toUpperCase()}${address === undefined ? "" : ` at ${hexByte(address)}`}`;
  }
  const pin = gpio === undefined ? "" : `GPIO${gpio}`;
  const parts = [
    chip?.toUpperCase(),
    serial,
    address !== undefined && `at ${hexByte(address)}`,
    pin && chip && "on",
    pin,
  ];
  return parts.filter(Boolean).join(" ");
}

const outputs = {
  switch: {
    terminal: "IN",
    power: "5v",
    advice: "For a relay module that accepts a 3.3 V signal. A bare relay or a motor needs a driver.",
  },
  dimmer: {
    terminal: "PWM",
    power: null,
    advice: "A single LED needs a 330 Ω resistor. A strip or a fan needs a MOSFET and its own supply.",
  },
  servo: {
    terminal: "Signal",
    power: "5v",
    advice: "Give anything larger than a micro servo its own supply, and connect the two grounds.",
  },
} as const satisfies Partial<Record<DeviceKind, object>>;

/** @param chip a sensor's chip; undefined if it is not known */
export function connectionOf(
  header: readonly HeaderPin[],
  wiring: Wiring,
  chip: Chip | undefined,
): Connection {
  const { kind, gpio, pull } = wiring;
  const signals = (terminal: string) => (gpio === undefined ? [] : [{ gpio, terminal }]);
  if (wiring.expander !== undefined) {
    const advice = `Connect it to ${gpio === undefined ? "a pin" : `pin ${gpio}`} of the ${wiring.expander.toUpperCase()}, and that board to the I2C pins.`;
    return { signals: [], power: "3v3", ground: true, advice };
  }
  if (kind === "sensor") return sensorConnection(header, wiring, chip);
  if (kind === "switch" || kind === "dimmer" || kind === "servo") {
    const { terminal, power, advice } = outputs[kind];
    return { signals: signals(terminal), power, ground: true, advice };
  }
  const toSupply = pull === "down";
  return {
    signals: signals("Signal"),
    power: toSupply ? "3v3" : null,
    ground: !toSupply,
    advice: "Connect the contact between these two pins. Never put more than 3.3 V on a GPIO.",
  };
}

function sensorConnection(header: readonly HeaderPin[], wiring: Wiring, chip: Chip | undefined): Connection {
  const { wiring: wires = [], defaults = {}, notes = [] } = chip ?? {};
  const bus = wiring.bus ?? defaults.bus;
  const select = wiring.chipSelect ?? defaults.chipSelect;
  // The names of the pins' functions. The Pi 5 calls the data lines of most SPI buses SIO0 and SIO1.
  const functions: Partial<Record<Wire["to"], readonly string[]>> = {
    sda: [`SDA${bus}`],
    scl: [`SCL${bus}`],
    mosi: [`SPI${bus}_MOSI`, `SPI${bus}_SIO0`],
    miso: [`SPI${bus}_MISO`, `SPI${bus}_SIO1`],
    sclk: [`SPI${bus}_SCLK`],
    "chip-select": [`SPI${bus}_CE${select}`, `SPI${bus}_CE${select}_N`],
  };
  const signals = wires.flatMap(({ pin, to }) => {
    const gpio =
      to === "data"
        ? (wiring.gpio ?? defaults.gpio)
        : gpioWith(header, functions[to] ?? [], `${chip?.connection}-${bus}`);
    return gpio === undefined ? [] : [{ gpio, terminal: pin }];
  });
  // The drawing labels the supply VCC and GND.
  const renamed = wires
    .filter(({ pin, to }) => (to === "3v3" && pin !== "VCC") || (to === "ground" && pin !== "GND"))
    .map(({ pin, to }) => `Connect ${pin} to ${to === "3v3" ? "3.3 V" : "ground"}.`);
  return { signals, power: "3v3", ground: true, advice: [...renamed, ...notes].join(" ") };
}

/** Several pins can have a function. The one that the bus is using wins, and otherwise the first. */
function gpioWith(
  header: readonly HeaderPin[],
  functions: readonly string[],
  bus: string,
): number | undefined {
  const able = functions.flatMap((wanted) =>
    header.filter((pin) => pin.functions.some(({ name }) => name === wanted)),
  );
  return (able.find((pin) => pin.bus === bus) ?? able[0])?.gpio ?? undefined;
}
