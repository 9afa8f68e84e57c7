import * as z from "zod";
import { fencingTokenSchema } from "./reservation.ts";

/**
 * The range of I2C device addresses. Lower ones are for general call, CBUS and other formats, and higher ones for 10-bit
 * addresses and device ids: NXP UM10204 (I2C-bus specification), 3.1.12, table 4. It also reserves 0x03 to 0x07, but devices
 * use them, and i2cdetect scans them.
 */
export const FIRST_I2C_ADDRESS = 0x03;

export const LAST_I2C_ADDRESS = 0x77;

/** Formats an address or register, such as `0x0a`. */
export function hexByte(byte: number): string {
  return `0x${byte.toString(16).padStart(2, "0")}`;
}

const bytes = (most: number) => z.array(z.int().min(0).max(255)).min(1).max(most);

const register = z.int().min(0).max(255);

/** One step of an I2C transaction. Register blocks have at most 32 bytes (System Management Bus Specification 3.2, 6.5.7). */
export const i2cOperationSchema = z.discriminatedUnion("op", [
  z.strictObject({ op: z.literal("write"), bytes: bytes(4_096) }),
  z.strictObject({ op: z.literal("read"), length: z.int().min(1).max(4_096) }),
  z.strictObject({ op: z.literal("write-register"), register, bytes: bytes(32) }),
  z.strictObject({ op: z.literal("read-register"), register, length: z.int().min(1).max(32).default(1) }),
]);
export type I2cOperation = z.infer<typeof i2cOperationSchema>;

/** Body of `POST /api/v1/gpio/{id}/i2c`. The operations run in order, with exclusive use of the bus. */
export const i2cTransactionSchema = z.strictObject({
  token: fencingTokenSchema,
  operations: z.array(i2cOperationSchema).min(1).max(64).describe("The reads and writes, in order"),
});
export type I2cTransaction = z.infer<typeof i2cTransactionSchema>;

/** The bytes read by each operation; null for a write. */
export const busResultSchema = z.object({ results: z.array(z.array(z.int()).nullable()) });
export type BusResult = z.infer<typeof busResultSchema>;

/** Body of `POST /api/v1/gpio/{id}/spi`: the chip stays selected over all transfers. */
export const spiTransactionSchema = z.strictObject({
  token: fencingTokenSchema,
  mode: z
    .union([z.literal(0), z.literal(1), z.literal(2), z.literal(3)])
    .default(0)
    .describe("SPI mode, from 0 to 3"),
  speedHz: z.int().min(1_000).max(125_000_000).default(500_000).describe("Clock rate of the transfer"),
  bitsPerWord: z.literal([8, 16]).default(8).describe("Word size of the transfer"),
  transfers: z
    .array(z.strictObject({ bytes: bytes(4_096) }))
    .min(1)
    .max(64)
    .describe("The bytes to send in each transfer"),
});
export type SpiTransaction = z.infer<typeof spiTransactionSchema>;
