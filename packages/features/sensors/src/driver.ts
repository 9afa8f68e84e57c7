import type { CallContext } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ResolvedSensor } from "./chips/describe.ts";
import type { Identity } from "./chips/identity.ts";

/** By channel, in the channel's unit. */
export type Readings = Readonly<Record<string, number>>;

/** Something that answers on a bus. */
export type Detection =
  | {
      readonly type: "i2c";
      readonly bus: number;
      readonly address: number;
      /** The name of the kernel's device, if a driver is bound to this address. */
      readonly boundAs?: string;
      /** What the chip says that it is, if it could be asked. */
      readonly identity?: Identity | undefined;
    }
  | { readonly type: "1-wire"; readonly serial: string; readonly gpio?: number | undefined };

export interface Detections {
  readonly found: readonly Detection[];
  readonly hints: readonly string[];
}

/** Port: the sensor hardware of a real or a simulated machine. */
export interface SensorDriver extends Service {
  /** Binds the kernel's driver if necessary, and reads every channel. @throws MeshError with advice for the user */
  read(sensor: ResolvedSensor, signal: AbortSignal): Promise<Readings>;
  /** Frees the sensor's hardware for other programs. */
  release(sensor: ResolvedSensor): Promise<void>;
  /** @param oneWireGpio where to start a 1-Wire bus first, unless there is one */
  detect(oneWireGpio: number | undefined, context: CallContext): Promise<Detections>;
}

/** @param problem completes a sentence about the sensor */
export function sensorFailure({ location, row }: ResolvedSensor, problem: string): MeshError {
  return new MeshError("UNAVAILABLE", `The ${row.id.toUpperCase()} at ${location} ${problem}`);
}

export function notAnswering(sensor: ResolvedSensor): MeshError {
  const advice = {
    i2c: "Check its wiring and its address",
    spi: "Check that SPI is turned on",
    gpio: "Check its wiring and its pull-up resistor",
    "1-wire": "Check its wiring, its id and the 4.7 kΩ pull-up resistor",
  }[sensor.row.connection];
  const { lookalike } = sensor.row;
  return sensorFailure(
    sensor,
    `is not responding. ${advice}${lookalike === undefined ? "" : `. ${lookalike}`}`,
  );
}

export function wrongChip(sensor: ResolvedSensor, { chips: [chip], title }: Identity): MeshError {
  const advice = chip === undefined ? ", which is not supported" : `. Choose the chip ${chip}`;
  return sensorFailure(sensor, `is really ${title}${advice}`);
}
