// The supported chips. Ranges and addresses are from the makers' data sheets; file names and units are from Linux's
// Documentation/hwmon/sysfs-interface.rst and Documentation/ABI/testing/sysfs-bus-iio.
import type { SensorSource } from "@pi-controller/device-model";
import type { Connection, Wire } from "../contract/index.ts";
import { boschIdentity, type IdentityCheck, ina219Identity } from "./identity.ts";

export interface ChipChannel {
  readonly name: string;
  readonly unit: string;
  readonly decimals: number;
  /** Readings outside it are errors of the chip or its wiring. */
  readonly range: readonly [min: number, max: number];
  /** The sysfs attribute with the value. */
  readonly file: string;
  /** An attribute to multiply the value by. */
  readonly scaleFile?: string;
  /** Corrects the attribute's value where the driver misreads some chips. */
  readonly correct?: (value: number) => number;
  /** Converts the kernel's unit to ours. */
  readonly factor: number | ((source: SensorSource) => number);
}

export interface ChipRow {
  readonly id: string;
  readonly title: string;
  readonly summary: string;
  readonly connection: Connection;
  /** The name under which the kernel's driver knows the chip. */
  readonly driver: string;
  readonly addresses?: readonly number[];
  readonly identity?: IdentityCheck;
  /** Advice to show if the chip does not respond, naming a similar chip that it may be confused with. */
  readonly lookalike?: string;
  /** Settings beyond those of its connection, with their defaults. */
  readonly options?: Pick<SensorSource, "referenceVolts" | "shuntOhms">;
  /** Attributes that root writes after binding the driver, relative to the I2C device. */
  readonly setUp?: Readonly<Record<string, string>>;
  readonly channels: readonly ChipChannel[];
  readonly minIntervalSeconds?: number;
  /** How often a read is tried before it counts as failed. */
  readonly attempts?: number;
  /** Whether zero in every channel is a fault, which the checksum lets through. */
  readonly rejectsZeros?: boolean;
  /** Replaces the usual wiring of its connection. */
  readonly wiring?: readonly Wire[];
  readonly notes: readonly string[];
}

const MILLI = 1e-3;
const MICRO = 1e-6;
const BREAKOUT_SHUNT_OHMS = 0.1;
const SUPPLY_VOLTS = 3.3;

function temperature(file: string, range: ChipChannel["range"]): ChipChannel {
  return { name: "temperature", unit: "°C", decimals: 1, range, file, factor: MILLI };
}

function humidity(file: string): ChipChannel {
  // Sensirion's formula gives up to 119 % when water condenses on the chip.
  return { name: "humidity", unit: "%", decimals: 1, range: [-6, 119], file, factor: MILLI };
}

/** 2^15 tenths of a degree, in thousandths. */
const DHT22_SIGN_BIT = 3_276_800;

/** Some DHT22 send temperatures below zero in two's complement, so the driver reports -0.1 °C as -3276.7 °C. */
function correctDht22(millidegrees: number): number {
  return millidegrees < -DHT22_SIGN_BIT / 2 ? -DHT22_SIGN_BIT - millidegrees : millidegrees;
}

/** The kernel reports kPa. */
const pressure: ChipChannel = {
  name: "pressure",
  unit: "hPa",
  decimals: 1,
  range: [300, 1_100],
  file: "in_pressure_input",
  factor: 10,
};

function analogInputs(
  count: number,
  conversion: (index: number) => Pick<ChipChannel, "factor" | "scaleFile">,
) {
  return Array.from(
    { length: count },
    (_, index): ChipChannel => ({
      name: `a${index}`,
      unit: "V",
      decimals: 3,
      range: [-0.3, 6.2],
      file: `in_voltage${index}_raw`,
      ...conversion(index),
    }),
  );
}

/** The driver divides by the shunt that it assumes, in µΩ. Multiplying by that again, and dividing by the real one, corrects it. */
function throughShunt(unitFactor: number): Pick<ChipChannel, "factor" | "scaleFile"> {
  return {
    scaleFile: "shunt_resistor",
    factor: ({ shuntOhms = BREAKOUT_SHUNT_OHMS }) => (unitFactor * MICRO) / shuntOhms,
  };
}

const hwmonClimate = (range: ChipChannel["range"]): readonly ChipChannel[] => [
  temperature("temp1_input", range),
  humidity("humidity1_input"),
];

/** Where chips share an address, a scan suggests them in this order. */
export const chipRows: readonly ChipRow[] = [
  {
    id: "ds18b20",
    title: "DS18B20",
    summary: "Temperature, also as a waterproof probe",
    connection: "1-wire",
    driver: "w1_therm",
    channels: [temperature("w1_slave", [-55, 125])],
    // 1-Wire is timed in software, so single reads fail on sound wiring too.
    attempts: 2,
    notes: [
      "Put a 4.7 kΩ resistor between the data wire and 3.3 V.",
      "Connect all three wires. Many copies of this chip fail on parasite power.",
      "Several sensors can share the same three wires.",
    ],
  },
  {
    id: "dht22",
    title: "DHT22 (AM2302)",
    summary: "Temperature and humidity",
    connection: "gpio",
    driver: "dht11",
    channels: [
      { ...temperature("in_temp_input", [-40, 80]), correct: correctDht22 },
      humidity("in_humidityrelative_input"),
    ],
    minIntervalSeconds: 2,
    // Its protocol depends on microsecond timing, so a busy Pi loses some reads.
    attempts: 3,
    rejectsZeros: true,
    notes: [
      "Put a 10 kΩ resistor between the data wire and 3.3 V. Modules with three pins have one built in.",
    ],
  },
  {
    id: "bme280",
    title: "BME280",
    summary: "Temperature, humidity and air pressure",
    connection: "i2c",
    driver: "bme280",
    identity: boschIdentity,
    addresses: [0x76, 0x77],
    channels: [temperature("in_temp_input", [-40, 85]), humidity("in_humidityrelative_input"), pressure],
    notes: ["Many boards that are sold as BME280 carry a BMP280, which has no humidity sensor."],
  },
  {
    id: "bmp280",
    title: "BMP280",
    summary: "Temperature and air pressure",
    connection: "i2c",
    driver: "bmp280",
    identity: boschIdentity,
    addresses: [0x76, 0x77],
    channels: [temperature("in_temp_input", [-40, 85]), pressure],
    notes: ["SDO to ground selects the address 0x76, and SDO to 3.3 V selects 0x77."],
  },
  {
    id: "sht3x",
    title: "SHT30, SHT31, SHT35",
    summary: "Temperature and humidity",
    connection: "i2c",
    driver: "sht3x",
    lookalike: "If it is an SHT40, SHT41 or SHT45, choose the chip sht4x",
    addresses: [0x44, 0x45],
    channels: hwmonClimate([-40, 125]),
    notes: ["ADDR to 3.3 V selects the address 0x45."],
  },
  {
    id: "sht4x",
    title: "SHT40, SHT41, SHT45",
    summary: "Temperature and humidity",
    connection: "i2c",
    driver: "sht4x",
    lookalike: "If it is an SHT30, SHT31 or SHT35, choose the chip sht3x",
    addresses: [0x44, 0x45, 0x46],
    channels: hwmonClimate([-40, 125]),
    minIntervalSeconds: 2,
    notes: [],
  },
  {
    id: "aht20",
    title: "AHT20",
    summary: "Temperature and humidity",
    connection: "i2c",
    driver: "aht20",
    lookalike: "An AHT10 has the same address, but is not supported",
    addresses: [0x38],
    channels: hwmonClimate([-40, 85]),
    minIntervalSeconds: 2,
    notes: ["Needs Linux 6.6 or later."],
  },
  {
    id: "bh1750",
    title: "BH1750",
    summary: "Light",
    connection: "i2c",
    driver: "bh1750",
    addresses: [0x23, 0x5c],
    channels: [
      {
        name: "illuminance",
        unit: "lx",
        decimals: 0,
        range: [0, 130_000],
        file: "in_illuminance_raw",
        scaleFile: "in_illuminance_scale",
        factor: 1,
      },
    ],
    notes: ["ADDR to 3.3 V selects the address 0x5c."],
  },
  {
    id: "ads1115",
    title: "ADS1115",
    summary: "Four analog inputs, 16 bits",
    connection: "i2c",
    driver: "ads1115",
    addresses: [0x48, 0x49, 0x4a, 0x4b],
    // The driver's default range ends at 2.048 V, below the supply. 0.125 mV a step extends it to 4.096 V.
    setUp: Object.fromEntries([0, 1, 2, 3].map((input) => [`in_voltage${input}_scale`, "0.125"])),
    channels: analogInputs(4, (index) => ({ scaleFile: `in_voltage${index}_scale`, factor: MILLI })),
    notes: ["Keep the inputs between 0 and 3.3 V. An input that is not connected reads a random voltage."],
  },
  {
    id: "ina219",
    title: "INA219",
    summary: "DC voltage, current and power",
    connection: "i2c",
    driver: "ina219",
    identity: ina219Identity,
    addresses: Array.from({ length: 16 }, (_, index) => 0x40 + index),
    options: { shuntOhms: BREAKOUT_SHUNT_OHMS },
    channels: [
      { name: "voltage", unit: "V", decimals: 2, range: [0, 32], file: "in1_input", factor: MILLI },
      {
        name: "current",
        unit: "A",
        decimals: 3,
        range: [-1e4, 1e4],
        file: "curr1_input",
        ...throughShunt(MILLI),
      },
      {
        name: "power",
        unit: "W",
        decimals: 2,
        range: [0, 1e6],
        file: "power1_input",
        ...throughShunt(MICRO),
      },
    ],
    notes: [
      "Connect VIN+ to the supply (at most 26 V) and VIN- to the load. The supply's ground must be connected to the Pi's.",
      "Most boards have a shunt of 0.1 Ω, marked R100.",
    ],
  },
  {
    id: "mcp3008",
    title: "MCP3008",
    summary: "Eight analog inputs, 10 bits",
    connection: "spi",
    driver: "mcp3008",
    options: { referenceVolts: SUPPLY_VOLTS },
    channels: analogInputs(8, () => ({
      factor: ({ referenceVolts = SUPPLY_VOLTS }) => referenceVolts / 1_024,
    })),
    wiring: [
      { pin: "VDD and VREF", to: "3v3" },
      { pin: "AGND and DGND", to: "ground" },
      { pin: "CLK", to: "sclk" },
      { pin: "DOUT", to: "miso" },
      { pin: "DIN", to: "mosi" },
      { pin: "CS", to: "chip-select" },
    ],
    notes: [
      "SPI cannot tell whether a chip is there: an unplugged MCP3008 reads 0 V or the reference voltage.",
    ],
  },
];
