import { MeshError } from "@pi-controller/schema";

/**
 * The commands that the driver sends or `pictl pins pigpiod` serves, by their numbers in pigpiod's socket interface.
 * Source: pigpio.h, "PI_CMD_", and abyz.me.uk/rpi/pigpio/sif.html.
 */
export const command = {
  /** Sets the mode of a GPIO: 0 input, 1 output. MODEG gets it. */
  MODES: 0,
  MODEG: 1,
  PUD: 2,
  READ: 3,
  WRITE: 4,
  PWM: 5,
  /** Range of the duty cycle. */
  PRS: 6,
  /** Sets the DMA PWM frequency and returns the actual one. */
  PFS: 7,
  SERVO: 8,
  /** Watchdog: reports a GPIO that has not changed for this many milliseconds. */
  WDOG: 9,
  /** Levels of GPIO0 to 31, as bits. The commands that end in 2 are for GPIO32 to 53. */
  BR1: 10,
  BR2: 11,
  /** Clears those of GPIO0 to 31 whose bits are set; BS1 sets them. */
  BC1: 12,
  BC2: 13,
  BS1: 14,
  BS2: 15,
  /** Microseconds, 32 bits. */
  TICK: 16,
  /** The board's revision code. */
  HWVER: 17,
  /** Begins to report changes of the GPIOs whose bits are set. NP pauses that, and NC closes the handle. */
  NB: 19,
  NP: 20,
  NC: 21,
  /** Range of the duty cycle, of either kind of PWM. */
  PRG: 22,
  /** Frequency of PWM, of either kind. */
  PFG: 23,
  /** The real range at the current frequency. */
  PRRG: 24,
  PIGPV: 26,
  /** A pulse: its length in microseconds, and as extension its level. */
  TRIG: 37,
  /** Delays, in microseconds and in milliseconds. */
  MICS: 46,
  MILS: 47,
  /**
   * I2C: Open and Close; Read or Write a Device, Quick bit, Single byte, a register's Byte or Word, an SMBus blocK or an
   * I2C block; Process Call with a word or a blocK.
   */
  I2CO: 54,
  I2CC: 55,
  I2CRD: 56,
  I2CWD: 57,
  I2CWQ: 58,
  I2CRS: 59,
  I2CWS: 60,
  I2CRB: 61,
  I2CWB: 62,
  I2CRW: 63,
  I2CWW: 64,
  I2CRK: 65,
  I2CWK: 66,
  I2CRI: 67,
  I2CWI: 68,
  I2CPC: 69,
  I2CPK: 70,
  /** SPI: open, close, read, write, and transfer in both directions. */
  SPIO: 71,
  SPIC: 72,
  SPIR: 73,
  SPIW: 74,
  SPIX: 75,
  /** Duty cycle of PWM, of either kind. */
  GDC: 83,
  /** Pulse width of a servo. */
  GPW: 84,
  /** Hardware PWM: frequency, and as extension the duty cycle in millionths. */
  HP: 86,
  /** Glitch filter: a level must be stable for this many microseconds to be reported. */
  FG: 97,
  /** Turns the current connection into a notification connection and returns a handle. */
  NOIB: 99,
  /** Chooses the events that a notification handle reports. */
  EVM: 115,
} as const;
export type Command = (typeof command)[keyof typeof command];

/** @returns a command's name, or its number if it is not listed here */
export function commandName(which: number): string {
  return Object.entries(command).find(([, number]) => number === which)?.[0] ?? String(which);
}

/** Results that mean failure. Source: pigpio.h, "Error Codes", where each name starts with `PI_`. */
export const errorCode = {
  BAD_USER_GPIO: -2,
  BAD_GPIO: -3,
  BAD_MODE: -4,
  BAD_LEVEL: -5,
  BAD_PUD: -6,
  BAD_PULSEWIDTH: -7,
  BAD_DUTYCYCLE: -8,
  BAD_WDOG_TIMEOUT: -15,
  BAD_DUTYRANGE: -21,
  NO_HANDLE: -24,
  BAD_HANDLE: -25,
  NOT_PERMITTED: -41,
  SOME_PERMITTED: -42,
  BAD_PULSELEN: -46,
  GPIO_IN_USE: -50,
  SOCK_READ_FAILED: -59,
  BAD_MICS_DELAY: -64,
  BAD_MILS_DELAY: -65,
  SPI_OPEN_FAILED: -73,
  BAD_I2C_BUS: -74,
  BAD_I2C_ADDR: -75,
  BAD_SPI_CHANNEL: -76,
  BAD_FLAGS: -77,
  BAD_SPI_SPEED: -78,
  BAD_PARAM: -81,
  I2C_WRITE_FAILED: -82,
  I2C_READ_FAILED: -83,
  BAD_SPI_COUNT: -84,
  UNKNOWN_COMMAND: -88,
  SPI_XFER_FAILED: -89,
  NOT_PWM_GPIO: -92,
  NOT_SERVO_GPIO: -93,
  NOT_HPWM_GPIO: -95,
  BAD_HPWM_FREQ: -96,
  BAD_HPWM_DUTY: -97,
  HPWM_ILLEGAL: -100,
  BAD_SMBUS_CMD: -107,
  BAD_FILTER: -125,
} as const;

/** What `pictl pins pigpiod` answers to PIGPV. No release of pigpio comes near it, so the driver can tell the two apart. */
export const BRIDGE_VERSION = 1_078;

/** Commands that cannot fail and return an unsigned 32-bit result. */
const unsigned: ReadonlySet<number> = new Set([command.BR1, command.TICK, command.PIGPV]);

export const RESPONSE_BYTES = 16;
export const REPORT_BYTES = 12;

export interface Response {
  readonly command: number;
  /** Negative: an error. */
  readonly result: number;
}

export interface Report {
  /** Incremented with each report, modulo 2^16. */
  readonly sequence: number;
  /** 0 for level changes; anything else is a watchdog, keep-alive or event. */
  readonly flags: number;
  /** Microseconds, 32 bits. */
  readonly tick: number;
  /** Levels of GPIO0 to 31, as bits. */
  readonly levels: number;
}

/** Four little-endian 32-bit words (command, two parameters, extension length), followed by the extension. */
export function encodeCommand(which: Command, first: number, second: number, extension?: number): Buffer {
  const bytes = Buffer.alloc(extension === undefined ? RESPONSE_BYTES : RESPONSE_BYTES + 4);
  bytes.writeUInt32LE(which, 0);
  bytes.writeUInt32LE(first >>> 0, 4);
  bytes.writeUInt32LE(second >>> 0, 8);
  if (extension !== undefined) {
    bytes.writeUInt32LE(4, 12);
    bytes.writeUInt32LE(extension >>> 0, 16);
  }
  return bytes;
}

/** @param bytes a 16-byte response: the echoed command and parameters, then the result */
export function decodeResponse(bytes: Buffer): Response {
  const which = bytes.readUInt32LE(0);
  return { command: which, result: unsigned.has(which) ? bytes.readUInt32LE(12) : bytes.readInt32LE(12) };
}

/** @param bytes 12 bytes (pigpio.h, `gpioReport_t`) */
export function decodeReport(bytes: Buffer): Report {
  return {
    sequence: bytes.readUInt16LE(0),
    flags: bytes.readUInt16LE(2),
    tick: bytes.readUInt32LE(4),
    levels: bytes.readUInt32LE(8),
  };
}

export function encodeReport({ sequence, flags, tick, levels }: Report): Buffer {
  const bytes = Buffer.alloc(REPORT_BYTES);
  bytes.writeUInt16LE(sequence, 0);
  bytes.writeUInt16LE(flags, 2);
  bytes.writeUInt32LE(tick, 4);
  bytes.writeUInt32LE(levels >>> 0, 8);
  return bytes;
}

/**
 * Splits a stream into frames regardless of chunk boundaries, buffering less than one frame.
 *
 * @param sizeOfNext size in bytes, called before each frame
 * @param take receives each frame before `sizeOfNext` is called again
 * @returns a function that consumes the stream's chunks
 */
export function inPieces(sizeOfNext: () => number, take: (piece: Buffer) => void): (chunk: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  return (chunk) => {
    const all = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let from = 0;
    for (let size = sizeOfNext(); all.length - from >= size; size = sizeOfNext()) {
      from += size;
      take(all.subarray(from - size, from));
    }
    // Copy the remainder, because a subarray would keep the whole chunk in memory.
    rest = Buffer.from(all.subarray(from));
  };
}

/** Converts a pigpiod error code to a MeshError (pigpio.h, "Error Codes"). */
export function commandError(which: number, gpio: number, result: number): MeshError {
  const name = commandName(which);
  switch (result) {
    case errorCode.BAD_USER_GPIO:
    case errorCode.BAD_GPIO:
      return new MeshError("OUT_OF_RANGE", `pigpiod does not recognize GPIO${gpio}`);
    case errorCode.BAD_DUTYCYCLE:
    case errorCode.BAD_DUTYRANGE:
    case errorCode.BAD_HPWM_FREQ:
    case errorCode.BAD_HPWM_DUTY:
    case errorCode.BAD_FILTER:
      return new MeshError("OUT_OF_RANGE", `pigpiod rejected the value for GPIO${gpio} (${name}: ${result})`);
    case errorCode.NOT_PERMITTED:
    case errorCode.SOME_PERMITTED:
      return new MeshError(
        "FAILED_PRECONDITION",
        `pigpiod is not permitted to change GPIO${gpio} on this board: its option -x sets the permitted pins`,
      );
    case errorCode.NOT_HPWM_GPIO:
      return new MeshError("OUT_OF_RANGE", `GPIO${gpio} has no hardware PWM`);
    case errorCode.HPWM_ILLEGAL:
      return new MeshError(
        "FAILED_PRECONDITION",
        "pigpiod uses the PWM hardware for timing: start it without -t 0 to use hardware PWM",
      );
    default:
      return new MeshError("UNAVAILABLE", `The pigpiod command ${name} failed for GPIO${gpio}: ${result}`);
  }
}

/** The same instant on pigpiod's clock and on the machine's. */
export interface TickAnchor {
  /** Microseconds, 32 bits; wraps every 72 minutes. */
  readonly tick: number;
  /** Nanoseconds of the machine's monotonic clock. */
  readonly ns: bigint;
}

/** Microseconds between two ticks, allowing for wraparound. Valid for up to 35 minutes. */
export function ticksBetween(from: number, to: number): number {
  return (to - from) | 0;
}

/** @returns the tick in ns on the machine's monotonic clock; valid within 35 minutes of the anchor */
export function timeOfTick(anchor: TickAnchor, tick: number): bigint {
  return anchor.ns + BigInt(ticksBetween(anchor.tick, tick)) * 1_000n;
}

/** A tick that the daemon read at some time between two readings of the machine's monotonic clock. */
export interface TickReading {
  readonly tick: number;
  readonly earliestNs: bigint;
  readonly latestNs: bigint;
}

/**
 * Derives an anchor from a reading. It departs from the previous anchor only as far as the reading proves necessary, because a
 * slow round trip would otherwise shift all timestamps. Without one, it assumes the middle of the round trip.
 */
export function anchorOf({ tick, earliestNs, latestNs }: TickReading, previous?: TickAnchor): TickAnchor {
  const expectedNs = previous === undefined ? (earliestNs + latestNs) / 2n : timeOfTick(previous, tick);
  if (expectedNs < earliestNs) return { tick, ns: earliestNs };
  return { tick, ns: expectedNs > latestNs ? latestNs : expectedNs };
}
