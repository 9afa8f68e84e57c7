import { capitalized, type DeviceKind } from "@pi-controller/device-model";
import { type DeviceSettings, isShutter, pinSettings, wiringOfClass } from "@pi-controller/devices/contract";
import { describeAddress } from "@pi-controller/devices/mqtt";
import { type HeaderPin, hexByte } from "@pi-controller/pins/contract";
import type { Chip, Wire } from "@pi-controller/sensors/contract";
import { pinRolesOf } from "./pin-roles.ts";
import type { Connection } from "./wires.ts";

/** The settings that decide where the wires go. */
export const WIRING = [...pinSettings, "class", "expander", "pull", "bus", "chipSelect"] as const;
type Wiring = Pick<DeviceSettings, "kind" | (typeof WIRING)[number]>;

export function isWired({
  formula,
  kind,
  mqtt,
  source,
  virtual,
}: Pick<DeviceSettings, "formula" | "kind" | "mqtt" | "source" | "virtual">): boolean {
  return (
    kind !== "number" &&
    kind !== "sequence" &&
    kind !== "thermostat" &&
    virtual !== true &&
    (source ?? formula ?? mqtt) === undefined
  );
}

/** The pins that are set, each with its role if the device has several. */
function pinsOf(wiring: Wiring): readonly { readonly gpio: number; readonly role: string | undefined }[] {
  return pinRolesOf(wiring.kind, isShutter(wiring)).flatMap(({ role, setting }) => {
    const gpio = wiring[setting];
    return gpio === undefined ? [] : [{ gpio, role }];
  });
}

/** Such as `GPIO17` or `pin 5 (open) and pin 6 (close)`. */
function pinsText(wiring: Wiring): string {
  const prefix = wiring.expander === undefined ? "GPIO" : "pin ";
  return pinsOf(wiring)
    .map(({ gpio, role }) => `${prefix}${gpio}${role === undefined ? "" : ` (${role.toLowerCase()})`}`)
    .join(" and ");
}

/** A device's pins, chip or source in a few words, such as `GPIO17` or `BME280 at 0x76`. */
export function connectionText(settings: DeviceSettings): string {
  const { chip, expander, address, serial, source } = settings;
  if (settings.mqtt !== undefined) return describeAddress(settings.mqtt);
  if (source !== undefined)
    return source === "api" ? "None: values come from the API" : "Through its command";
  if (!isWired(settings)) return "None";
  const pin = pinsText(settings);
  if (expander !== undefined)
    return `${capitalized(pin)} of ${expander.toUpperCase()}${address === undefined ? "" : ` at ${hexByte(address)}`}`;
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
  if (wiring.expander !== undefined) return expanderConnection(header, wiring, wiring.expander);
  if (kind === "cover") return coverConnection(wiring);
  if (kind === "sensor") return sensorConnection(header, wiring, chip);
  if (kind === "switch" || kind === "dimmer" || kind === "servo") {
    const { terminal, power, advice } = outputs[kind];
    return { signals: signals(terminal), power, ground: true, advice };
  }
  if (wiringOfClass(wiring) !== undefined) {
    const advice =
      "For a module with a 5 V supply and a 3.3 V output, such as the HC-SR501. Never put more than 3.3 V on a GPIO.";
    return { signals: signals("OUT"), power: "5v", ground: true, advice };
  }
  const toSupply = pull === "down";
  return {
    signals: signals("Signal"),
    power: toSupply ? "3v3" : null,
    ground: !toSupply,
    advice: "Connect the contact between these two pins. Never put more than 3.3 V on a GPIO.",
  };
}

const SHUTTER_WARNING =
  "A wrong “Relay on means” switches both relays on at once, which can destroy the motor. Wire each relay through the other’s normally closed contact, and test without the motor. It needs its own limit switches.";

function coverConnection(wiring: Wiring): Connection {
  const signals = pinsOf(wiring).map(({ gpio, role = "" }) => ({ gpio, terminal: role }));
  const shared = { signals, power: "5v", ground: true } as const;
  if (isShutter(wiring))
    return {
      ...shared,
      advice: "For a module with two relays that accepts 3.3 V signals.",
      warning: SHUTTER_WARNING,
    };
  const otherSide = wiring.pull === "down" ? "3.3 V" : "ground";
  return {
    ...shared,
    advice: `The relay bridges the opener’s push button. The contact goes between its pin and ${otherSide}, and closes when the door is shut.`,
  };
}

function expanderConnection(header: readonly HeaderPin[], wiring: Wiring, chip: string): Connection {
  const { bus = 1 } = wiring;
  const signals = ["SDA", "SCL"].flatMap((terminal) => {
    const gpio = gpioWith(header, [`${terminal}${bus}`], `i2c-${bus}`);
    return gpio === undefined ? [] : [{ gpio, terminal }];
  });
  const advice = `These wires go to the ${chip.toUpperCase()}. Connect the device to ${pinsText(wiring) || "a pin"} of that board.`;
  return {
    signals,
    power: "3v3",
    ground: true,
    advice,
    ...(isShutter(wiring) && { warning: SHUTTER_WARNING }),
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
