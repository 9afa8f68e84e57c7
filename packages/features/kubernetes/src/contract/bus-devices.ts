import * as z from "zod";
import { endColumns, leaseFields, nodeColumn, placeFields, statusFields } from "./fields.ts";
import { immutable, type ResourceKind, withRules } from "./kind.ts";

const deviceType = z
  .string()
  .max(63)
  .optional()
  .describe("A label for the device, such as bme280. It has no effect.");

const i2cSpec = z.object({
  ...placeFields,
  bus: z.int().min(0).max(99).default(1).describe("Number of the I2C bus. The header's bus is 1."),
  address: withRules(z.string().max(4).describe("Address of the device on the bus, such as 0x48."), [
    {
      rule: "self.matches('^0x[0-7][0-9A-Fa-f]$')",
      message: "must be an address of 7 bits such as 0x48",
    },
  ]),
  deviceType,
  ...leaseFields,
});

/** A device on an I2C bus. */
export const i2cDevice = {
  kind: "I2CDevice",
  plural: "i2cdevices",
  shortNames: ["i2c"],
  description: "Reserves a device on a node's I2C bus for exclusive use, and reports whether it answers.",
  spec: withRules(i2cSpec, immutable(["nodeSelector", "bus", "address", "leaseDurationSeconds"])),
  status: z.object({
    connected: z
      .boolean()
      .optional()
      .describe(
        "Whether the device answered the last probe. It is probed after it is reserved, and after each change of the spec.",
      ),
    lastResponse: z.string().optional().describe("When the device last answered."),
    ...statusFields,
  }),
  columns: [
    { name: "Bus", type: "integer", jsonPath: ".spec.bus" },
    { name: "Address", type: "string", jsonPath: ".spec.address" },
    nodeColumn,
    { name: "Connected", type: "boolean", jsonPath: ".status.connected" },
    ...endColumns,
  ],
} as const satisfies ResourceKind;
export type I2cDeviceSpec = z.infer<typeof i2cSpec>;

const spiSpec = z.object({
  ...placeFields,
  bus: z.int().min(0).max(99).default(0).describe("Number of the SPI bus."),
  chipSelect: z
    .int()
    .min(0)
    .max(9)
    .default(0)
    .describe("Number of the chip select that the device is wired to."),
  deviceType,
  ...leaseFields,
});

export const spiDevice = {
  kind: "SPIDevice",
  plural: "spidevices",
  shortNames: ["spi"],
  description: "Reserves a chip select of a node's SPI bus for exclusive use.",
  spec: withRules(spiSpec, immutable(["nodeSelector", "bus", "chipSelect", "leaseDurationSeconds"])),
  status: z.object(statusFields),
  columns: [
    { name: "Bus", type: "integer", jsonPath: ".spec.bus" },
    { name: "Select", type: "integer", jsonPath: ".spec.chipSelect" },
    nodeColumn,
    ...endColumns,
  ],
} as const satisfies ResourceKind;
export type SpiDeviceSpec = z.infer<typeof spiSpec>;
