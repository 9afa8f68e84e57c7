import * as z from "zod";
import { hexByte } from "./bus.ts";

/** The order is part of the line numbers that clients see, so new chips go at the end. */
export const expanderChipSchema = z.enum(["mcp23017", "mcp23008", "pcf8574", "pcf8574a", "pcf8575"]);
export type ExpanderChip = z.infer<typeof expanderChipSchema>;

export interface ExpanderModel {
  /** `mcp` has push-pull outputs and optional pull-ups. `pcf` only sinks current, and is otherwise pulled up weakly. */
  readonly family: "mcp" | "pcf";
  readonly pins: 8 | 16;
  /** The address with all three address pins low. */
  readonly firstAddress: number;
}

/** By the names that the kernel's drivers use for them. */
export const expanderModels: Readonly<Record<ExpanderChip, ExpanderModel>> = {
  mcp23017: { family: "mcp", pins: 16, firstAddress: 0x20 },
  mcp23008: { family: "mcp", pins: 8, firstAddress: 0x20 },
  pcf8574: { family: "pcf", pins: 8, firstAddress: 0x20 },
  pcf8574a: { family: "pcf", pins: 8, firstAddress: 0x38 },
  pcf8575: { family: "pcf", pins: 16, firstAddress: 0x20 },
};

/** An I/O expander on an I2C bus. */
export interface Expander {
  readonly chip: ExpanderChip;
  readonly bus: number;
  readonly address: number;
}

export interface ExpanderPin extends Expander {
  /** From 0. On a chip with two ports, the second one begins at 8. */
  readonly pin: number;
}

const ADDRESSES = 8;
/** Keeps a pin's name within 16 characters. */
const MAX_BUS = 9;
const PIN_TEXT = new RegExp(
  `^(${expanderChipSchema.options.join("|")})@(\\d)-([0-7][0-9a-f]):(\\d\\d?)$`,
  "i",
);

/** Chip, bus, hexadecimal address and pin, such as `mcp23017@1-20:3`. */
export const expanderPinTextSchema = z
  .string()
  .regex(PIN_TEXT, "must be an expander's pin such as mcp23017@1-20:3");

/** @returns undefined for the name of anything else. The result may still have an `expanderProblem` */
export function parseExpanderPin(text: string): ExpanderPin | undefined {
  const [, chip, bus, address = "", pin] = PIN_TEXT.exec(text) ?? [];
  if (chip === undefined) return undefined;
  return {
    chip: expanderChipSchema.parse(chip.toLowerCase()),
    bus: Number(bus),
    address: Number.parseInt(address, 16),
    pin: Number(pin),
  };
}

export function expanderPinText({ address, bus, chip, pin }: ExpanderPin): string {
  return `${chip}@${bus}-${address.toString(16)}:${pin}`;
}

/** For messages, such as `MCP23017 at i2c-1:0x20`. */
export function expanderTitle({ address, bus, chip }: Expander): string {
  return `${chip.toUpperCase()} at i2c-${bus}:${hexByte(address)}`;
}

/** Checks the numbers against the chip. @returns undefined if they are possible */
export function expanderProblem({
  address,
  bus,
  chip,
  pin = 0,
}: Expander & { readonly pin?: number }): { field: "address" | "bus" | "pin"; message: string } | undefined {
  const { firstAddress, pins } = expanderModels[chip];
  const where = `on the ${chip.toUpperCase()}`;
  if (bus > MAX_BUS) return { field: "bus", message: `must be from 0 to ${MAX_BUS} for an expander` };
  if (address < firstAddress || address >= firstAddress + ADDRESSES) {
    const range = `${hexByte(firstAddress)} to ${hexByte(firstAddress + ADDRESSES - 1)}`;
    return { field: "address", message: `must be from ${range} ${where}` };
  }
  return pin < pins ? undefined : { field: "pin", message: `must be from 0 to ${pins - 1} ${where}` };
}

/** Decimal places in a line number, so that 1_132_003 is the first chip, bus 1, address 32 and pin 3. */
const PLACES = { chip: 1_000_000, bus: 100_000, address: 1_000 } as const;

/** The number by which drivers know a pin. It needs no table, and cannot be mistaken for a BCM number. */
export function expanderLine({ address, bus, chip, pin }: ExpanderPin): number {
  const row = expanderChipSchema.options.indexOf(chip) + 1;
  return row * PLACES.chip + bus * PLACES.bus + address * PLACES.address + pin;
}

export function isExpanderLine(line: number): boolean {
  return line >= PLACES.chip;
}

/** The line of pin 0 on the same expander; 0 for all lines of the header. */
export function firstLineOf(line: number): number {
  return line - (line % PLACES.address);
}

/** The inverse of `expanderLine`. @returns undefined for a line of the header */
export function expanderPinAt(line: number): ExpanderPin | undefined {
  const chip = expanderChipSchema.options[Math.floor(line / PLACES.chip) - 1];
  if (chip === undefined) return undefined;
  return {
    chip,
    bus: Math.floor((line % PLACES.chip) / PLACES.bus),
    address: Math.floor((line % PLACES.bus) / PLACES.address),
    pin: line % PLACES.address,
  };
}

/** The name of any line: `GPIO17` or `mcp23017@1-20:3`. */
export function lineName(line: number): string {
  const pin = expanderPinAt(line);
  return pin === undefined ? `GPIO${line}` : expanderPinText(pin);
}
