// A home file with any number of copies of the benchmarks' house.
import { stringify } from "yaml";
import { ROOMS, RULES } from "../house/rooms.ts";

type Device = (typeof ROOMS)[string][number];

const DEVICES_PER_COPY = Object.values(ROOMS).flat().length;
/** The fields of devices and rules that hold a name. */
const NAME_FIELDS = ["name", "device", "sensor", "output"];
/** The pins that no bus of the simulated board uses. */
const HEADER_GPIOS = [16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 4, 5, 6, 12, 13];
const SOFTWARE_PWM_HZ = 100;
const FIRST_EXPANDER_ADDRESS = 0x20;
const PINS_PER_EXPANDER = 16;

/** The channels of the house's chips. A bus has too few addresses for them, so they report through the API instead. */
const CHANNELS: Readonly<Record<string, object>> = {
  bme280: { temperature: { unit: "°C" }, humidity: { unit: "%" }, pressure: { unit: "hPa" } },
  sht3x: { temperature: { unit: "°C" }, humidity: { unit: "%" } },
  bh1750: { illuminance: { unit: "lx" } },
};

/** Hands out one node's pins. Only dimmers and counters get those of the header, which are too few for more. */
class Wiring {
  #headerPins = 0;
  #expanderPins = 0;

  of({ address: _address, chip, ...device }: Device): object {
    if (chip !== undefined) return { ...device, source: "api", channels: CHANNELS[chip] };
    if (device.kind === "dimmer") return { ...device, gpio: this.#headerPin(), frequencyHz: SOFTWARE_PWM_HZ };
    if (device.kind === "counter") return { ...device, gpio: this.#headerPin() };
    if (device.openGpio !== undefined) {
      // Both relays of a cover must be on the same expander.
      this.#expanderPins += this.#expanderPins % 2;
      const { gpio: openGpio, ...expander } = this.#expanderPin();
      return { ...device, ...expander, openGpio, closeGpio: this.#expanderPin().gpio };
    }
    return device.gpio === undefined ? device : { ...device, ...this.#expanderPin() };
  }

  #headerPin(): number | undefined {
    return HEADER_GPIOS[this.#headerPins++];
  }

  #expanderPin(): { readonly expander: string; readonly address: number; readonly gpio: number } {
    const index = this.#expanderPins++;
    const address = FIRST_EXPANDER_ADDRESS + Math.floor(index / PINS_PER_EXPANDER);
    return { expander: "mcp23017", address, gpio: index % PINS_PER_EXPANDER };
  }
}

/**
 * @param deviceCount a multiple of 20. There are half as many rules
 * @param nodeNames get the rooms in turn, so some rules span nodes
 */
export function homeFile(deviceCount: number, nodeNames: readonly string[]): string {
  const nodes = nodeNames.map((name) => ({ name, wiring: new Wiring() }));
  const devices: object[] = [];
  const rules: object[] = [];
  let roomCount = 0;
  for (let copy = 1; copy <= deviceCount / DEVICES_PER_COPY; copy++) {
    for (const [room, inRoom] of Object.entries(ROOMS)) {
      const node = nodes[roomCount++ % nodes.length];
      for (const device of inRoom)
        devices.push(
          numbered({ ...node?.wiring.of(device), node: node?.name, room: `${room} ${copy}` }, copy),
        );
    }
    rules.push(...RULES.map((rule) => numbered(rule, copy)));
  }
  return stringify({ devices, rules });
}

function numbered(item: object, copy: number): object {
  return JSON.parse(JSON.stringify(item), (field, value: unknown) =>
    NAME_FIELDS.includes(field) && typeof value === "string" ? `${value}-${copy}` : value,
  ) as object;
}
