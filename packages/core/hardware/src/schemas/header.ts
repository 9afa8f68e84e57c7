import { membershipStateSchema, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { reservationIdSchema } from "./reservation.ts";
import { emergencyStopSchema } from "./safety.ts";

export const pinFunctionSchema = z.object({
  /** As `SDA1`, `PWM0`, `TXD0`. */
  name: z.string(),
  /** `alt0` to `alt8`. */
  alternative: z.string(),
});

/** One place of the header. */
export const headerPinSchema = z.object({
  position: z.int().min(1).max(40),
  kind: z.enum(["gpio", "3v3", "5v", "ground"]),
  gpio: z.int().nullable(),
  functions: z.array(pinFunctionSchema),
  /** Why nobody may reserve it, for people; null when it can be reserved. */
  reservedFor: z.string().nullable(),
  /**
   * What pulls the pin at power-up, and again once a lease has ended with `input`; null: this board's documents do not
   * say. Left out by older nodes.
   */
  powerUpPull: z.enum(["up", "down"]).nullable().optional(),
  /** What the board itself has on the pin, for people, as `a resistor of 1.8 kΩ to 3.3 V`; left out: nothing. */
  wiredTo: z.string().optional(),
  /** What it carries on this node at the moment, as `i2c-1` or `uart-0`; null: nothing but itself. */
  bus: z.string().nullable(),
  reservation: reservationIdSchema.nullable(),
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
  /** True: the machine gave the pin to PWM when it started. It is no input or output, and safe by being low or high. */
  fixedFunction: z.boolean().optional(),
});

/** Answer of `GET /api/v1/nodes/{id}/gpio`: what one node can and what holds it. */
export const nodeGpioSchema = z.object({
  node: nodeIdSchema,
  nodeName: z.string(),
  /** `unknown`: the owner does not answer; what follows is what it wrote down last. */
  status: z.enum(["current", "unknown"]),
  membership: membershipStateSchema,
  asOf: timestampSchema,
  driver: gpioDriverKindSchema,
  /** Why there is no GPIO, and what would change that, for people; null when there is. */
  problem: z.string().nullable(),
  header: z.array(headerPinSchema),
  /** What of the header is not certain, for people, as on a carrier board of one's own. */
  note: z.string().optional(),
  pwm: z.array(pwmChannelSchema),
  i2cBuses: z.array(z.int()),
  spiDevices: z.array(z.string()),
  limits: z.object({
    /** Of one pin and of all together, in mA, with the document that says so. */
    pinMilliamperes: z.number(),
    totalMilliamperes: z.number().nullable(),
    boardMilliwatts: z.number().nullable(),
    source: z.string(),
  }),
  stops: z.array(emergencyStopSchema),
});
export type NodeGpio = z.infer<typeof nodeGpioSchema>;
