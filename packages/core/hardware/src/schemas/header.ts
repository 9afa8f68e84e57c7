import { membershipStateSchema, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { levelSchema } from "./pin.ts";
import { reservationIdSchema } from "./reservation.ts";
import { emergencyStopSchema } from "./safety.ts";

/** A pod, job or script that holds an output during an emergency stop, or has asked for one. */
const stoppedProgramSchema = z.object({ who: z.string(), namespace: z.string(), resource: z.string() });
export type StoppedProgram = z.infer<typeof stoppedProgramSchema>;

export const pinFunctionSchema = z.object({
  /** Such as `SDA1`, `PWM0` or `TXD0`. */
  name: z.string(),
  /** `alt0` to `alt8`. */
  alternative: z.string(),
});

/** One physical pin of the header. */
export const headerPinSchema = z.object({
  position: z.int().min(1).max(40),
  kind: z.enum(["gpio", "3v3", "5v", "ground"]),
  gpio: z.int().nullable(),
  functions: z.array(pinFunctionSchema),
  /** What the board or a line of config.txt uses the pin for, so that it cannot be reserved; otherwise null. */
  reservedFor: z.string().nullable(),
  /** The overlay in config.txt that has the pin, such as `w1-gpio`. */
  overlay: z.string().optional(),
  /**
   * The pull at power-up, which also applies after a lease ends with `input`. Null if the board's documentation does not say.
   */
  powerUpPull: z.enum(["up", "down"]).nullable(),
  /** What the board itself connects to the pin, such as `a resistor of 1.8 kΩ to 3.3 V`. */
  wiredTo: z.string().optional(),
  /** The bus that currently uses the pin, such as `i2c-1` or `uart-0`. */
  bus: z.string().nullable(),
  reservation: reservationIdSchema.nullable(),
  /** Only for a free pin that the request names in `levels`. */
  level: levelSchema.optional(),
});
export type HeaderPin = z.infer<typeof headerPinSchema>;

export const gpioDriverKindSchema = z.enum(["gpiod", "pigpio", "simulated", "none"]);

export const pwmChannelSchema = z.object({
  gpio: z.int(),
  method: z.enum(["hardware", "software"]),
  /** Pins with one channel share frequency and duty cycle. */
  channel: z.string(),
  minFrequencyHz: z.number(),
  maxFrequencyHz: z.number(),
  /** The pin was assigned to PWM at boot. It cannot be an input or output, and its safe state is low or high. */
  fixedFunction: z.boolean().optional(),
});

/** Response of `GET /api/v2/nodes/{id}/pins`: a node's pins, their capabilities and their reservations. */
export const nodeGpioSchema = z.object({
  node: nodeIdSchema,
  nodeName: z.string(),
  /** `unknown`: the owner does not answer, and the other fields are its last known state. */
  status: z.enum(["current", "unknown"]),
  membership: membershipStateSchema,
  asOf: timestampSchema,
  driver: gpioDriverKindSchema,
  /** Why GPIO is unavailable, and how to fix that; null if it is available. */
  problem: z.string().nullable(),
  header: z.array(headerPinSchema),
  /** A caveat about the header, for example on a custom carrier board. */
  note: z.string().optional(),
  /** The lines of config.txt whose overlays may use any pin; left out if there are none. */
  unknownOverlays: z.array(z.string()).optional(),
  pwm: z.array(pwmChannelSchema),
  i2cBuses: z.array(z.int()),
  spiDevices: z.array(z.string()),
  limits: z.object({
    /** Maximum current of one pin and of all pins together. `source` names the document that states them. */
    pinMilliamperes: z.number(),
    totalMilliamperes: z.number().nullable(),
    boardMilliwatts: z.number().nullable(),
    source: z.string(),
  }),
  /**
   * The declared power of the granted reservations that have one, in milliwatts by resource. It counts against
   * `limits.boardMilliwatts`. Absent for a node that is down and has never answered.
   */
  reservedMilliwatts: z.record(z.string(), z.number()).optional(),
  stops: z.array(emergencyStopSchema),
  /**
   * When the latest emergency stop that the node knows of was set, even if it has been cleared. It advances with each stop, so a
   * program that was away can tell that it missed one. Left out if there was none.
   */
  lastStopAt: timestampSchema.optional(),
  /** Only during an emergency stop: the programs in your namespaces that may drive an output as soon as it is cleared. */
  stoppedPrograms: z.array(stoppedProgramSchema).optional(),
});
export type NodeGpio = z.infer<typeof nodeGpioSchema>;

/** The level to which a Raspberry Pi's firmware drives a pin of the header at boot. */
export const bootLevelSchema = z.strictObject({ gpio: z.int().min(0), level: z.enum(["low", "high"]) });
export type BootLevel = z.infer<typeof bootLevelSchema>;
