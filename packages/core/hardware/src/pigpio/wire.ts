import { MeshError } from "@pi-controller/schema";

/**
 * The commands of pigpiod that are used here, by their numbers in its socket interface.
 * Source: pigpio.h, "PI_CMD_", and abyz.me.uk/rpi/pigpio/sif.html.
 */
export const command = {
  /** Mode of a GPIO: 0 input, 1 output. */
  MODES: 0,
  PUD: 2,
  READ: 3,
  WRITE: 4,
  PWM: 5,
  /** Range of the duty cycle. */
  PRS: 6,
  /** Sets the DMA PWM frequency and returns the actual one. */
  PFS: 7,
  /** Levels of GPIO0 to 31, as bits. */
  BR1: 10,
  /** Clears those of GPIO0 to 31 whose bits are set; BS1 sets them. */
  BC1: 12,
  BS1: 14,
  /** Microseconds, 32 bits. */
  TICK: 16,
  /** Begins to report changes of the GPIOs whose bits are set. */
  NB: 19,
  NC: 21,
  /** Range of the duty cycle, of either kind of PWM. */
  PRG: 22,
  /** Frequency of PWM, of either kind. */
  PFG: 23,
  /** The real range at the current frequency. */
  PRRG: 24,
  PIGPV: 26,
  /** Duty cycle of PWM, of either kind. */
  GDC: 83,
  /** Hardware PWM: frequency, and as extension the duty cycle in millionths. */
  HP: 86,
  /** Glitch filter: a level must be stable for this many microseconds to be reported. */
  FG: 97,
  /** Turns the current connection into a notification connection and returns a handle. */
  NOIB: 99,
} as const;
export type Command = (typeof command)[keyof typeof command];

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
  const name = Object.entries(command).find(([, number]) => number === which)?.[0] ?? String(which);
  switch (result) {
    case -2:
    case -3:
      return new MeshError("OUT_OF_RANGE", `pigpiod knows no GPIO${gpio}`);
    case -8:
    case -21:
    case -96:
    case -97:
    case -125:
      return new MeshError("OUT_OF_RANGE", `pigpiod does not take that for GPIO${gpio} (${name}: ${result})`);
    case -41:
    case -42:
      return new MeshError(
        "FAILED_PRECONDITION",
        `pigpiod may not change GPIO${gpio} on this board: its option -x says which ones it may`,
      );
    case -95:
      return new MeshError("OUT_OF_RANGE", `GPIO${gpio} has no hardware PWM`);
    case -100:
      return new MeshError(
        "FAILED_PRECONDITION",
        "pigpiod keeps time with the PWM hardware: start it without -t 0 to use hardware PWM",
      );
    default:
      return new MeshError("UNAVAILABLE", `pigpiod failed at ${name} for GPIO${gpio}: ${result}`);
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
