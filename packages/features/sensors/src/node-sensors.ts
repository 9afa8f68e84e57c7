import type { OpenSensor, SensorDescription, SensorSource, Sensors } from "@pi-controller/device-model";
import type { CallContext } from "@pi-controller/procedures";
import { abortable, errorMessage, type Logger, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { locationOf, type ResolvedSensor, resolveSensor } from "./chips/describe.ts";
import { chipRows } from "./chips/table.ts";
import type { FoundSensor, SensorScan } from "./contract/index.ts";
import { type Detection, type Readings, type SensorDriver, sensorFailure } from "./driver.ts";

/** Beyond a channel's displayed decimals, so that calibration and means keep the chip's resolution. */
const EXTRA_DECIMALS = 3;

/** This node's sensors: everything that is the same for real and simulated hardware. */
export class NodeSensors implements Sensors, Service {
  readonly name = "sensors";
  readonly #driver: SensorDriver;
  readonly #logger: Logger;
  readonly #open = new Set<ResolvedSensor>();

  constructor(driver: SensorDriver, logger: Logger) {
    this.#driver = driver;
    this.#logger = logger;
  }

  start(signal: AbortSignal): Promise<void> {
    return this.#driver.start(signal);
  }

  stop(): Promise<void> {
    return this.#driver.stop();
  }

  async describe(given: SensorSource): Promise<SensorDescription> {
    const { channels, claim, minIntervalSeconds, source } = resolveSensor(given);
    return { source, channels, claim, minIntervalSeconds };
  }

  async open(source: SensorSource): Promise<OpenSensor> {
    const sensor = resolveSensor(source);
    this.#open.add(sensor);
    return { read: (signal) => this.#read(sensor, signal), close: () => this.#close(sensor) };
  }

  async scan(oneWireGpio: number | undefined, context: CallContext): Promise<SensorScan> {
    const { found, hints } = await this.#driver.detect(oneWireGpio, context);
    const items = found.map((detection) => this.#identify(detection));
    return { items: items.toSorted((a, b) => a.location.localeCompare(b.location, "en")), hints: [...hints] };
  }

  async #read(sensor: ResolvedSensor, signal: AbortSignal): Promise<Readings> {
    signal.throwIfAborted();
    if (!this.#open.has(sensor)) throw sensorFailure(sensor, "is closed");
    try {
      return plausible(sensor, await abortable(this.#driver.read(sensor, signal), signal));
    } catch (error) {
      if (signal.aborted || (error instanceof MeshError && error.code === "UNAVAILABLE")) throw error;
      throw sensorFailure(sensor, `cannot be read: ${errorMessage(error)}`);
    }
  }

  async #close(sensor: ResolvedSensor): Promise<void> {
    if (!this.#open.delete(sensor) || this.#openAt(sensor.location) !== undefined) return;
    await this.#driver.release(sensor).catch((error: unknown) => {
      this.#logger.warn({ error, location: sensor.location }, "Could not unbind a sensor's driver");
    });
  }

  #openAt(location: string): ResolvedSensor | undefined {
    return [...this.#open].find((sensor) => sensor.location === location);
  }

  #identify(detection: Detection): FoundSensor {
    const location = locationOf(detection);
    const open = this.#openAt(location);
    if (detection.type === "1-wire") {
      const { gpio, serial } = detection;
      const source = { chip: "ds18b20", serial, ...(gpio === undefined ? {} : { gpio }) };
      return { connection: "1-wire", location, chips: [source.chip], source, inUse: open !== undefined };
    }
    const { address, boundAs, bus, identity } = detection;
    const chips = chipRows
      .filter(({ addresses, driver }) => addresses?.includes(address) && (boundAs ?? driver) === driver)
      .map(({ id }) => id)
      .filter((id) => identity?.chips.includes(id) ?? true);
    const [chip] = chips;
    return {
      connection: "i2c",
      location,
      chips,
      ...(chip === undefined ? {} : { source: { chip, bus, address } }),
      inUse: open !== undefined || boundAs !== undefined,
    };
  }
}

/** @throws MeshError UNAVAILABLE if a value is one that the chip cannot measure */
function plausible(sensor: ResolvedSensor, readings: Readings): Readings {
  return Object.fromEntries(
    sensor.row.channels.map(({ decimals, name, range: [min, max], unit }) => {
      const value = Number(readings[name]?.toFixed(decimals + EXTRA_DECIMALS));
      if (!(value >= min && value <= max)) {
        throw sensorFailure(
          sensor,
          `reports an impossible ${name} of ${value} ${unit}. Check its power and wiring`,
        );
      }
      return [name, unit === "%" ? Math.min(Math.max(value, 0), 100) : value];
    }),
  );
}
