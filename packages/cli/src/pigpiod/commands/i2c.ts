import { hexByte, type I2cOperation } from "@pi-controller/hardware/schemas";
import { CommandError, inRange, toCommandError } from "../command-error.ts";
import { type Request, type Result, thirdParameter } from "../frames.ts";
import type { Handler, Handlers } from "./context.ts";

export const MAX_TRANSFER_BYTES = 4_096;
const MAX_BLOCK_BYTES = 32;

/** I2C and SMBus. Words are little-endian. */
export const i2cCommands: Handlers = {
  I2CO(request, session, { i2c, options: { devices } }) {
    const bus = `i2c-${request.p1}`;
    const device = `${bus}:${hexByte(inRange(request.p2, [0, 0x7f], "BAD_I2C_ADDR", "address"))}`;
    if (thirdParameter(request) !== 0) throw new CommandError("BAD_FLAGS", "The flags must be 0");
    if (!devices.includes(bus) && !devices.includes(device)) {
      const isBusKnown = devices.some((each) => each.startsWith(`${bus}:`));
      throw new CommandError(isBusKnown ? "BAD_I2C_ADDR" : "BAD_I2C_BUS", `${device} is not in --devices`);
    }
    // Scans open every address, and expect only the transfers to fail.
    return i2c.add(session, device, null);
  },
  I2CC: ({ p1: handle }, _session, { i2c }) => i2c.close(handle),

  I2CRD: transaction(({ p2 }) => ({ op: "read", length: count(p2, MAX_TRANSFER_BYTES) })),
  I2CRS: transaction(() => ({ op: "read", length: 1 }), asNumber),
  I2CRB: transaction((request) => readRegister(request, 1), asNumber),
  I2CRW: transaction((request) => readRegister(request, 2), asNumber),
  I2CRI: transaction((request) => readRegister(request, count(thirdParameter(request), MAX_BLOCK_BYTES))),

  I2CWD: transaction((request) => ({ op: "write", bytes: bytesOf(request, MAX_TRANSFER_BYTES) })),
  I2CWS: transaction(({ p2 }) => ({ op: "write", bytes: [byte(p2, "byte")] })),
  I2CWB: transaction((request) => writeRegister(request, [byte(thirdParameter(request), "byte")])),
  I2CWW: transaction((request) => {
    const word = inRange(thirdParameter(request), [0, 0xffff], "BAD_PARAM", "word");
    return writeRegister(request, [word & 0xff, word >> 8]);
  }),
  I2CWI: transaction((request) => writeRegister(request, bytesOf(request, MAX_BLOCK_BYTES))),
  I2CWK: transaction((request) => {
    const block = bytesOf(request, MAX_BLOCK_BYTES);
    return { op: "write", bytes: [byte(request.p2, "register"), block.length, ...block] };
  }),

  I2CWQ: unsupported("quick commands"),
  I2CRK: unsupported("block reads, whose length the device chooses,"),
  I2CPC: unsupported("process calls"),
  I2CPK: unsupported("process calls"),
};

/** @param resultOf converts the bytes that were read */
function transaction(
  operationOf: (request: Request) => I2cOperation,
  resultOf: (bytes: readonly number[]) => Result = (bytes) => bytes,
): Handler {
  return async (request, session, { i2c, node }) => {
    i2c.check(request.p1);
    const operation = operationOf(request);
    const isRead = "length" in operation;
    try {
      const [bytes] = await i2c.transact(session, request.p1, (grant) =>
        node.channel.i2c(grant, [operation]),
      );
      return isRead ? resultOf(bytes ?? []) : 0;
    } catch (error) {
      throw toCommandError(error, isRead ? "I2C_READ_FAILED" : "I2C_WRITE_FAILED");
    }
  };
}

function unsupported(what: string): Handler {
  return ({ p1: handle }, _session, { i2c }) => {
    i2c.check(handle);
    throw new CommandError("BAD_SMBUS_CMD", `SMBus ${what} are not supported`);
  };
}

function readRegister({ p2 }: Request, length: number): I2cOperation {
  return { op: "read-register", register: byte(p2, "register"), length };
}

function writeRegister({ p2 }: Request, bytes: number[]): I2cOperation {
  return { op: "write-register", register: byte(p2, "register"), bytes };
}

function asNumber([low = 0, high = 0]: readonly number[]): number {
  return low | (high << 8);
}

function bytesOf({ extension }: Request, max: number): number[] {
  count(extension.length, max);
  return [...extension];
}

function byte(value: number, what: string): number {
  return inRange(value, [0, 0xff], "BAD_PARAM", what);
}

function count(value: number, max: number): number {
  return inRange(value, [1, max], "BAD_PARAM", "number of bytes");
}
