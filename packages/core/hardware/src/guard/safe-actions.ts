// Translates safe states into system calls for the guard. README.md describes the notation.
// Sources: Linux, include/uapi/linux/i2c-dev.h, i2c.h and spi/spidev.h, for 64-bit little-endian machines.
import { isIPv4 } from "node:net";
import ipaddr from "ipaddr.js";
import { driveOf, MCP_REGISTERS, requestNameOf } from "../expanders/expander-driver.ts";
import { calls, encodeLineDrive } from "../gpio/gpiod/uapi.ts";
import type { I2cOperation } from "../schemas/bus.ts";
import { type ExpanderPin, expanderModels, expanderPinAt } from "../schemas/expander.ts";
import type { BusTarget, PinTarget, SafeAction, SafeTarget } from "./output-guard.ts";

const I2C_SLAVE = 0x0703;
const I2C_SLAVE_FORCE = 0x0706;
const I2C_SMBUS = 0x0720;
const SMBUS_SIZES = { byte: 2, block: 8 } as const;
const SPI_IOC_WR_MODE = 0x4001_6b01;
const SPI_IOC_MESSAGE_1 = 0x4020_6b00;
const AF_INET = 2;
const AF_INET6 = 10;

/** @param ofHeader the action for a header pin, which depends on its driver; undefined while there is none */
export function safeActionOf(
  target: SafeTarget,
  ofHeader: (target: PinTarget) => SafeAction | undefined,
): SafeAction | undefined {
  if (target.kind === "hold") return undefined;
  if (target.kind !== "pin") return { kind: "bus", text: busCalls(target).join(";") };
  const pin = expanderPinAt(target.line);
  if (pin === undefined) return ofHeader(target);
  const drive = driveOf(target.safe);
  return { kind: "bus", text: expanderCalls(pin, drive === "pull-up" ? "input" : drive).join(";") };
}

/** @param request the name of a kept line request @param config a struct gpio_v2_line_config */
export function configureLines(request: string, config: Buffer): string {
  return `kept,${request};ioctl,${calls.setConfig},${hex(config)}`;
}

export function writeToFile(path: string, text: string): string {
  return `file,${path};write,${hex(Buffer.from(text))}`;
}

/** Sends requests over a new TCP connection. After each, it waits for an answer of the same length. */
export function sendRequest(
  { ip, port }: { readonly ip: string; readonly port: number },
  ...requests: readonly Buffer[]
): string {
  const exchanges = requests.map((request) => `write,${hex(request)};read,${request.length}`);
  return [`tcp,${hex(socketAddress(ip, port))}`, ...exchanges].join(";");
}

function expanderCalls(expander: ExpanderPin, drive: "low" | "high" | "input"): string[] {
  const { address, bus, chip, pin } = expander;
  const { family, pins } = expanderModels[chip];
  const throughDriver = configureLines(requestNameOf(expander), encodeLineDrive(pin, drive));
  if (family !== "mcp") return [throughDriver];
  // The MCP's driver caches a write even if it fails, and then skips every retry. So the chip is checked directly too.
  const register = (drive === "input" ? MCP_REGISTERS.inputs : MCP_REGISTERS.latch) * (pins / 8) + (pin >> 3);
  const bit = 1 << (pin & 7);
  const update = `update,${register},${bit},${drive === "low" ? 0 : bit}`;
  return [throughDriver, `file,/dev/i2c-${bus}`, `set,${I2C_SLAVE_FORCE},${address}`, update];
}

function busCalls(target: BusTarget): string[] {
  if (target.kind === "i2c")
    return [
      `file,/dev/i2c-${target.bus}`,
      `set,${I2C_SLAVE},${target.address}`,
      ...target.operations.map(i2cCall),
    ];
  const { bitsPerWord, mode, speedHz } = target.settings;
  // The chip stays selected between the transfers, so they can be sent as one.
  const data = Buffer.from(target.transfers.flat());
  if (bitsPerWord === 16) data.swap16();
  // struct spi_ioc_transfer, which starts with the pointer to the data.
  const transfer = Buffer.alloc(32);
  transfer.writeUInt32LE(data.length, 16);
  transfer.writeUInt32LE(speedHz, 20);
  transfer.writeUInt8(bitsPerWord, 26);
  return [
    `file,/dev/spidev${target.device}`,
    `ioctl,${SPI_IOC_WR_MODE},${hex([mode])}`,
    `ioctl,${SPI_IOC_MESSAGE_1},${hex(transfer)},0,${hex(data)}`,
  ];
}

function i2cCall(operation: I2cOperation): string {
  if (operation.op === "write") return `write,${hex(operation.bytes)}`;
  if (operation.op === "read") return `read,${operation.length}`;
  const isRead = operation.op === "read-register";
  const bytes = isRead ? Buffer.alloc(operation.length) : operation.bytes;
  const isBlock = bytes.length > 1;
  // struct i2c_smbus_ioctl_data, which ends with the pointer to a union i2c_smbus_data.
  const request = Buffer.alloc(16);
  request.set([Number(isRead), operation.register]);
  request.writeUInt32LE(isBlock ? SMBUS_SIZES.block : SMBUS_SIZES.byte, 4);
  const data = Buffer.alloc(34);
  data.set(isBlock ? [bytes.length, ...bytes] : bytes);
  return `ioctl,${I2C_SMBUS},${hex(request)},8,${hex(data)}`;
}

/** struct sockaddr_in or sockaddr_in6 */
function socketAddress(ip: string, port: number): Buffer {
  const address = Buffer.alloc(isIPv4(ip) ? 16 : 28);
  address.writeUInt16LE(isIPv4(ip) ? AF_INET : AF_INET6, 0);
  address.writeUInt16BE(port, 2);
  const [withoutZone = ""] = ip.split("%");
  address.set(ipaddr.parse(withoutZone).toByteArray(), isIPv4(ip) ? 4 : 8);
  return address;
}

function hex(bytes: Uint8Array | readonly number[]): string {
  return Buffer.from(bytes).toString("hex");
}
