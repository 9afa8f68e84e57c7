import {
  busResultSchema,
  gpioViewSchema,
  i2cTransactionSchema,
  mayBeOff,
  spiTransactionSchema,
} from "@pi-controller/hardware/schemas";
import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import {
  hardwareErrors,
  nodeFields,
  pinMeanings,
  pinRight,
  reservationFields,
  reservationRight,
} from "./definitions.ts";
import { gpioBatchResultSchema, gpioBatchSchema, gpioWriteSchema, i2cScanSchema } from "./schemas/writes.ts";

const pins = "/api/v2/pins";
/** The fields that writes to pins and to bus devices share. */
const write = {
  right: reservationRight("update"),
  isFrequent: true,
  idempotency: "handler",
  isFenced: true,
  errors: ["NOT_FOUND", "ABORTED", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED", ...hardwareErrors],
  meanings: pinMeanings,
} as const;

export const writePin = procedure({
  ...write,
  name: "pins.write",
  summary: "Set the level of a pin, or its PWM",
  description:
    "The pin's node checks the token at the moment of the write. With `applyWithinMs`, a write to a " +
    "node that is down is deferred, and applied if the node returns in that time and the lease is still " +
    "valid.",
  input: gpioWriteSchema.extend(reservationFields),
  output: gpioViewSchema,
  returns: "The value is set; `observed` is the state of the pin",
  changes: "state",
  turnsOff: ({ value }) => mayBeOff(value),
  http: {
    method: "PUT",
    path: `${pins}/{id}`,
    body: gpioWriteSchema,
    otherwise: {
      status: 202,
      returns: "The pin's node is down, and gets the value when it is back",
      applies: ({ pending }) => pending !== null,
    },
  },
});

export const writePins = procedure({
  name: "pins.write-batch",
  summary: "Write to many pins of many nodes at once",
  description:
    "Each write has its own result, in request order, so some may succeed while others fail. Writes to " +
    "the same node are applied together.",
  input: gpioBatchSchema,
  output: gpioBatchResultSchema,
  returns: "The result of each write",
  right: pinRight("update"),
  changes: "state",
  turnsOff: ({ writes }) => writes.some(({ value }) => mayBeOff(value)),
  isFrequent: true,
  idempotency: "handler",
  isFenced: true,
  errors: ["DEADLINE_EXCEEDED"],
  meanings: pinMeanings,
  http: { method: "POST", path: `${pins}/batch` },
});

export const transferI2c = procedure({
  ...write,
  name: "pins.i2c",
  summary: "Read from and write to a reserved device on an I2C bus",
  description: "The operations run in order, with exclusive use of the bus.",
  input: i2cTransactionSchema.extend(reservationFields),
  output: busResultSchema,
  returns: "The bytes read by each operation; null for a write",
  changes: "state",
  http: { method: "POST", path: `${pins}/{id}/i2c`, body: i2cTransactionSchema },
});

export const transferSpi = procedure({
  ...write,
  name: "pins.spi",
  summary: "Exchange bytes with a reserved device on an SPI bus",
  description: "The chip stays selected over all transfers.",
  input: spiTransactionSchema.extend(reservationFields),
  output: busResultSchema,
  returns: "The bytes received in each transfer",
  changes: "state",
  http: { method: "POST", path: `${pins}/{id}/spi`, body: spiTransactionSchema },
});

export const scanI2c = procedure({
  name: "pins.scan-i2c",
  summary: "Look for devices on an I2C bus of a node",
  description:
    "The scan probes every address, which some devices treat as a command, so it needs the right to " +
    "reserve pins.",
  input: z.strictObject({
    ...nodeFields,
    bus: z
      .string()
      .regex(/^(0|[1-9]\d?)$/, "must be the number of an I2C bus, such as 1")
      .transform(Number)
      .describe("Number of the I2C bus, such as 1"),
  }),
  output: i2cScanSchema,
  returns: "The addresses that answered",
  right: pinRight("create"),
  changes: "state",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED", ...hardwareErrors],
  meanings: pinMeanings,
  http: { method: "POST", path: "/api/v2/nodes/{id}/i2c/{bus}/scan" },
});
