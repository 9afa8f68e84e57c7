import { once } from "node:events";
import { connect, type Socket } from "node:net";
import {
  command,
  decodeReport,
  inPieces,
  REPORT_BYTES,
  RESPONSE_BYTES,
  type Report,
} from "@pi-controller/hardware/pigpio-wire";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { onTestFinished, vi } from "vitest";
import { Bridge } from "../bridge.ts";
import type { BridgeOptions } from "../options.ts";
import { FakeNode } from "./fake-node.ts";

type Name = keyof typeof command;

const RETURN_BYTES: readonly number[] = [command.I2CRD, command.I2CRI, command.SPIR, command.SPIX];

/** Waits until an assertion about something that crosses a socket holds. */
export function eventually(assertion: () => unknown): Promise<unknown> {
  return vi.waitFor(assertion, { timeout: 20_000, interval: 2 });
}

/** @param extension a third parameter, or bytes */
export function frame(
  which: Name | number,
  p1 = 0,
  p2 = 0,
  extension: number | readonly number[] = [],
): Buffer {
  const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
  const bytes = typeof extension === "number" ? words(extension) : Buffer.from(extension);
  return Buffer.concat([
    words(typeof which === "number" ? which : command[which], p1, p2, bytes.length),
    bytes,
  ]);
}

/** One connection to the bridge. */
export class TestConnection {
  readonly socket: Socket;
  readonly reports: Report[] = [];
  onReport: ((report: Report) => void) | undefined;
  readonly #waiting: ((result: number | number[]) => void)[] = [];

  constructor(port: number, host: string) {
    this.socket = connect({ port, host, noDelay: true }).on("error", () => {});
    let dataBytes = 0;
    const sizeOfNext = () => dataBytes || (isNotifying ? REPORT_BYTES : RESPONSE_BYTES);
    let isNotifying = false;
    const take = (piece: Buffer) => {
      if (isNotifying) {
        this.reports.push(decodeReport(piece));
        this.onReport?.(decodeReport(piece));
      } else if (dataBytes > 0) {
        dataBytes = 0;
        this.#waiting.shift()?.([...piece]);
      } else if (RETURN_BYTES.includes(piece.readUInt32LE(0)) && piece.readInt32LE(12) > 0) {
        dataBytes = piece.readInt32LE(12);
      } else {
        isNotifying = piece.readUInt32LE(0) === command.NOIB;
        this.#waiting.shift()?.(piece.readInt32LE(12));
      }
    };
    this.socket.on("data", inPieces(sizeOfNext, take));
  }

  send(...request: Parameters<typeof frame>): Promise<number | number[]> {
    this.socket.write(frame(...request));
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}

export interface Callback {
  readonly gpio: number;
  readonly level: number;
}

/** Starts as pigpio's Python library does, and finds edges as it does: by comparing each report with the one before. */
export async function startLibrary(commands: TestConnection, notifications: TestConnection) {
  let lastLevels = Number(await notifications.send("BR1"));
  let watched = 0;
  const callbacks: Callback[] = [];
  notifications.onReport = ({ flags, levels }) => {
    if (flags !== 0) return;
    const changed = (levels ^ lastLevels) & watched;
    lastLevels = levels;
    for (let gpio = 0; gpio < 32; gpio++) {
      if ((changed >>> gpio) & 1) callbacks.push({ gpio, level: (levels >>> gpio) & 1 });
    }
  };
  const handle = Number(await notifications.send("NOIB"));
  return {
    handle,
    reports: notifications.reports,
    /** The callbacks that have run. */
    callbacks,
    send: (...request: Parameters<typeof frame>) => commands.send(...request),
    /** Sets the pins that have a callback, as bits. */
    watch: (bits: number) => {
      watched = bits;
      return commands.send("NB", handle, bits);
    },
    /** Resolves when the reports that the bridge has sent so far have arrived. */
    flush: async (): Promise<void> => {
      await commands.send("BR2");
      await new Promise(setImmediate);
    },
  };
}

/** Starts a bridge to a `FakeNode`, on a virtual clock. It stops with the test. */
export async function startTestBridge(options: Partial<BridgeOptions> = {}) {
  const node = new FakeNode();
  const clock = new VirtualClock();
  const warnings: string[] = [];
  const bridge = new Bridge(
    { node, clock, warn: (message) => warnings.push(message) },
    {
      pins: [4, 17, 18, 19],
      devices: ["i2c-1", "i2c-3:0x48", "spi-0.0"],
      port: 0,
      keep: false,
      reportLeadMs: 0,
      ...options,
    },
  );
  const port = await bridge.start();
  onTestFinished(() => bridge.stop());

  async function open(host = "127.0.0.1"): Promise<TestConnection> {
    const connection = new TestConnection(port, host);
    await once(connection.socket, "connect");
    return connection;
  }

  /** Resolves when the bridge has seen the connection end. */
  async function close({ socket }: TestConnection): Promise<void> {
    await once(socket.end(), "close");
    await clock.advance(0);
  }

  /** Connects as pigpio's libraries do. */
  async function program() {
    const commands = await open();
    const notifications = await open();
    return {
      ...(await startLibrary(commands, notifications)),
      end: () => Promise.all([close(commands), close(notifications)]),
    };
  }

  /** Lets the time pass in which a connection could become half of a library's pair. */
  async function outwaitHandshake(): Promise<void> {
    // Connections are accepted in order, so the bridge has seen the others once this one is answered.
    const last = await open();
    await last.send("BR2");
    await close(last);
    await clock.advance(250);
  }

  /** Sends one command on a connection of its own. */
  async function pigs(...request: Parameters<typeof frame>) {
    const connection = await open();
    // A bank read waits a moment for a library's second connection.
    if (request[0] === "BR1") await outwaitHandshake();
    const result = await connection.send(...request);
    await close(connection);
    return result;
  }

  /** Lets virtual time pass until a command is answered. */
  async function finish<T>(answer: Promise<T>): Promise<T> {
    const pending = Symbol("pending");
    while ((await Promise.race([answer, Promise.resolve(pending)])) === pending) await clock.advance(250);
    return answer;
  }

  return { bridge, node, clock, warnings, port, open, close, program, pigs, finish };
}
