import type { Channel, SensorClaim, SensorDescription, SensorSource } from "@pi-controller/device-model";
import { hexByte } from "@pi-controller/hardware/schemas";
import { didYouMean } from "@pi-controller/runtime";
import { fieldError, type MeshError } from "@pi-controller/schema";
import type { Chip, Connection, SourceField, Wire } from "../contract/index.ts";
import { type ChipRow, chipRows } from "./table.ts";

/** Where Raspberry Pi OS puts a 1-Wire bus unless told otherwise. */
export const DEFAULT_ONE_WIRE_GPIO = 4;
export const LAST_HEADER_GPIO = 27;
/** The family code of the DS18B20, and its 48-bit serial number. */
export const DS18B20_SERIAL = /^28-[0-9a-f]{12}$/;

interface ConnectionTraits {
  readonly required: readonly SourceField[];
  readonly defaults: Chip["defaults"];
  readonly wiring: readonly Wire[];
}

const power: readonly Wire[] = [
  { pin: "VCC", to: "3v3" },
  { pin: "GND", to: "ground" },
];
const singleWire: readonly Wire[] = [...power, { pin: "DATA", to: "data" }];

const connections: Readonly<Record<Connection, ConnectionTraits>> = {
  i2c: {
    required: [],
    defaults: { bus: 1 },
    wiring: [...power, { pin: "SDA", to: "sda" }, { pin: "SCL", to: "scl" }],
  },
  spi: { required: [], defaults: { bus: 0, chipSelect: 0 }, wiring: power },
  "1-wire": { required: ["serial"], defaults: { gpio: DEFAULT_ONE_WIRE_GPIO }, wiring: singleWire },
  gpio: { required: ["gpio"], defaults: {}, wiring: singleWire },
};

/** A source that has been checked against its chip. */
export interface ResolvedSensor extends SensorDescription {
  readonly row: ChipRow;
  /** Identifies the hardware on its node; see `locationOf`. */
  readonly location: string;
}

/** A chip as users see it. */
export function chipOf(row: ChipRow): Chip {
  const { addresses = [], connection, id, minIntervalSeconds = 1, notes, options, summary, title } = row;
  const { required, wiring, ...traits } = connections[connection];
  const [address] = addresses;
  const defaults = { ...traits.defaults, ...(address === undefined ? {} : { address }), ...options };
  return {
    id,
    title,
    summary,
    connection,
    addresses: [...addresses],
    fields: [...required, ...(Object.keys(defaults) as SourceField[])],
    required: [...required],
    defaults,
    channels: row.channels.map(
      ({ decimals, name, range: [min, max], unit }): Channel => ({
        name,
        type: "gauge",
        unit,
        decimals,
        min,
        max,
      }),
    ),
    minIntervalSeconds,
    wiring: [...(row.wiring ?? wiring)],
    notes: [...notes],
  };
}

/** @throws MeshError INVALID_ARGUMENT, naming the field */
export function resolveSensor({ chip: name, ...settings }: SensorSource): ResolvedSensor {
  const row = rowOf(name);
  const chip = chipOf(row);
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  const foreign = given.find(([field]) => !chip.fields.includes(field as SourceField));
  if (foreign !== undefined) {
    throw invalid(foreign[0], `does not apply to ${row.id}, whose settings are ${chip.fields.join(", ")}`);
  }
  // Without a GPIO, a 1-Wire sensor is looked for on every bus that exists.
  const defaults = row.connection === "1-wire" ? {} : chip.defaults;
  const source: SensorSource = { chip: row.id, ...defaults, ...Object.fromEntries(given) };
  if (source.serial !== undefined) source.serial = source.serial.trim().toLowerCase();
  if ((source.gpio ?? 0) > LAST_HEADER_GPIO) {
    throw invalid("gpio", `must be a GPIO of the header, from 0 to ${LAST_HEADER_GPIO}`);
  }
  const claim = claimOf(row, source);
  const { channels, minIntervalSeconds } = chip;
  return { row, source, channels, claim, minIntervalSeconds, location: locationOf(claim) };
}

/** Such as `i2c-1:0x76`, `spi-0.1`, `GPIO4` or `28-0316a279b1ff`. */
export function locationOf(claim: SensorClaim): string {
  switch (claim.type) {
    case "i2c":
      return `i2c-${claim.bus}:${hexByte(claim.address)}`;
    case "spi":
      return `spi-${claim.bus}.${claim.chipSelect}`;
    case "gpio":
      return `GPIO${claim.gpio}`;
    case "1-wire":
      return claim.serial;
  }
}

function rowOf(name: string): ChipRow {
  const row = chipRows.find(({ id }) => id === name.trim().toLowerCase());
  if (row !== undefined) return row;
  const ids = chipRows.map(({ id }) => id);
  throw invalid("chip", `must be one of ${ids.join(", ")}.${didYouMean(name, ids)}`);
}

function claimOf({ addresses = [], connection, id }: ChipRow, source: SensorSource): SensorClaim {
  const { address = 0, bus = 0, chipSelect = 0, gpio, serial } = source;
  switch (connection) {
    case "i2c":
      if (addresses.includes(address)) return { type: "i2c", bus, address };
      throw invalid(
        "address",
        `must be ${addresses.map(hexByte).join(" or ")} for ${id}, not ${hexByte(address)}`,
      );
    case "spi":
      // The limits of Raspberry Pi's mcp3008 overlay.
      if (bus > 2) throw invalid("bus", `must be 0, 1 or 2 for ${id}`);
      if (chipSelect > (bus === 0 ? 1 : 2)) throw invalid("chipSelect", `does not exist on SPI bus ${bus}`);
      return { type: "spi", bus, chipSelect };
    case "gpio":
      if (gpio !== undefined) return { type: "gpio", gpio };
      throw invalid("gpio", `is required for ${id}`);
    case "1-wire":
      if (serial !== undefined && DS18B20_SERIAL.test(serial)) return { type: "1-wire", serial };
      throw invalid("serial", "must be the sensor's id, such as 28-0316a279b1ff; a scan lists the ids");
  }
}

function invalid(field: string, message: string): MeshError {
  return fieldError(`Invalid sensor: ${field}`, field, message);
}
