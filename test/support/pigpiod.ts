import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pigpiodProgram } from "./pigpiod-build.ts";
import { waitFor } from "./wait.ts";

/** A pigpiod on a simulated Pi 4. */
export interface RunningPigpiod {
  /** On 127.0.0.1. */
  readonly port: number;
  /** Ends it and removes its files. */
  stop(): Promise<void>;
  /** Drives an input pin (0-31) externally; undefined disconnects the wire, so that the pulls apply. */
  setWire(gpio: number, level: 0 | 1 | undefined): void;
}

/**
 * Starts a pigpiod with in-memory registers on a free port. Several can run at once, and none needs root.
 *
 * @throws Error with its output, if it fails to start
 */
export async function startPigpiod(): Promise<RunningPigpiod> {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-pigpiod-"));
  const wires = new Wires(join(directory, "wires"));
  // In the foreground, over IPv4 on the loopback alone, without a named pipe for commands.
  const command = [pigpiodProgram, "-g", "-l", "-n", "127.0.0.1", "-f"];
  // It dies with this process, however that exits.
  const daemon = spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
    cwd: directory,
    stdio: ["ignore", "pipe", "pipe"],
    env: { PATH: process.env.PATH, PIGPIO_PORT: "0", PIGPIOD_WIRES: wires.file },
  });
  let output = "";
  let ended = false;
  const collect = (chunk: Buffer) => {
    output += chunk.toString();
  };
  daemon.stdout.on("data", collect);
  daemon.stderr.on("data", collect);
  daemon.on("error", collectError);
  daemon.on("close", () => {
    ended = true;
  });
  function collectError(error: Error): void {
    output += error.message;
    ended = true;
  }
  const stop = async () => {
    daemon.kill("SIGTERM");
    try {
      await waitFor("pigpiod has ended", () => ended);
    } finally {
      daemon.kill("SIGKILL");
      rmSync(directory, { recursive: true, force: true });
    }
  };
  try {
    const port = await waitFor("pigpiod listens", () => ended || /^port (\d+)$/m.exec(output)?.[1]);
    if (port === true) throw new Error("It ended");
    return { port: Number(port), stop, setWire: (gpio, level) => wires.set(gpio, level) };
  } catch (error) {
    await stop();
    throw new Error(`pigpiod did not start: ${output}`, { cause: error });
  }
}

/** The file of external pin states that the daemon maps: one word for the driven pins, and one for their levels. */
class Wires {
  readonly file: string;

  constructor(file: string) {
    this.file = file;
    writeFileSync(file, Buffer.alloc(8));
  }

  set(gpio: number, level: 0 | 1 | undefined): void {
    const words = readFileSync(this.file);
    const bit = 1 << gpio;
    const put = (offset: number, on: boolean) => {
      const word = words.readInt32LE(offset);
      words.writeInt32LE(on ? word | bit : word & ~bit, offset);
    };
    put(4, level === 1);
    put(0, level !== undefined);
    // In place: a truncated file would be a bus error in the daemon.
    writeFileSync(this.file, words, { flag: "r+" });
  }
}
