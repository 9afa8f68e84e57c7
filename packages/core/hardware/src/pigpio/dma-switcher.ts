import { existsSync } from "node:fs";
import { type Clock, type Logger, repeat, type Timer, unlessLate } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import { type GpioDriver, idleInput, type LineConfig } from "../gpio/gpio-driver.ts";
import type { GuardedDriverComponents } from "../guard/output-guard.ts";
import { type LineSignal, type LineSwitcher, levelWhen } from "../pwm/line-switcher.ts";
import { THREAD_RANGE } from "../pwm/software-pwm.ts";
import type { Level } from "../schemas/pin.ts";
import { DmaConnection } from "./dma-connection.ts";
import { DMA_DIRECTORY, DMA_LINES, markerOf } from "./dma-protocol.ts";
import { nearestSteps, signalOf } from "./pigpio-pwm.ts";

export { DMA_DIRECTORY };

export interface DmaSwitcherComponents extends Pick<GuardedDriverComponents, "deadlines"> {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Its `configure` must call `checkNotPulsing`. */
  readonly gpio: Pick<GpioDriver, "configure"> & {
    force(line: number, config: LineConfig): void;
    guardCalls(line: number, config: LineConfig): string;
  };
  /** Makes the frequencies that pigpio lacks, and stands in while the program is not running. */
  readonly thread: LineSwitcher;
}

const RENEW_EVERY_MS = 500;
/** How long a signal that is too fast for the thread waits for the program to start. Calls for other signals wait too. */
const START_WAIT_MS = 3_000;
/** The PCM peripheral of the Pi 2 and 3, and of the Pi 4. Linux has this device only if I2S is turned on. */
const I2S_DEVICES = ["3f203000.i2s", "fe203000.i2s"];

/** Why the program cannot run on this Pi, as far as that is known without starting it. */
export function dmaObstacle(root = ""): string | undefined {
  if (!existsSync(`${root}${DMA_DIRECTORY}/socket`))
    return "It needs pi-controller-pwm.socket, of the Debian package";
  const hasI2s = I2S_DEVICES.some((name) => existsSync(`${root}/sys/bus/platform/devices/${name}`));
  return hasI2s ? "I2S is turned on, and a sound card needs the clock that pigpio would take" : undefined;
}

/** DMA outlives a killed program, and would drive any line that becomes an output. @throws MeshError UNAVAILABLE */
export function checkNotPulsing(directory: string, line: number): void {
  if (DMA_LINES.includes(line) && !existsSync(markerOf(directory, line)))
    throw new MeshError("UNAVAILABLE", `DMA has not stopped driving GPIO${line} yet`);
}

/** Has `dma-program.ts` make the signals whose frequency pigpio offers. The program runs only while there is such a signal. */
export class DmaSwitcher implements LineSwitcher {
  readonly #components: DmaSwitcherComponents;
  readonly #directory: string;
  readonly #queue = deviceQueue();
  readonly #signals = new Map<number, LineSignal>();
  readonly #safeLevels = new Map<number, Level>();
  /** The lines that the program drives, each with its safe level. */
  readonly #pulsing = new Map<number, Level>();
  /** The lines that are not as their signal says, because the program was not running. */
  readonly #waiting = new Set<number>();
  /** The lines that DMA has had, which the guard or `onLost` may have made inputs; each with its off level. */
  readonly #lent = new Map<number, Level>();
  #program: DmaConnection | undefined;
  /** Why the program did not start. It is tried again once all its signals have ended. */
  #problem: string | undefined;
  #renewal: Timer | undefined;

  constructor(components: DmaSwitcherComponents, directory: string) {
    this.#components = components;
    this.#directory = directory;
  }

  async change(line: number, signal: LineSignal): Promise<void> {
    await this.#queue.run(async () => {
      this.#signals.set(line, signal);
      if (needsDma(signal))
        await unlessLate(this.#components.clock, START_WAIT_MS, this.#start(), async () => {});
      await this.#drive(line, signal);
    });
  }

  async halt(line: number): Promise<void> {
    await this.#queue.run(async () => {
      const off = this.#lent.get(line);
      this.#signals.delete(line);
      await (off === undefined ? this.#components.thread.halt(line) : this.#hold(line, off));
    });
  }

  /** The calls with which the guard makes a line safe, whatever has become of the program. `safe` is not inverted. */
  guardCalls(line: number, safe: LineConfig): string {
    const calls = this.#components.gpio.guardCalls(line, safe);
    if (!DMA_LINES.includes(line)) return calls;
    if (safe.direction === "output") this.#safeLevels.set(line, safe.level);
    else this.#safeLevels.delete(line);
    const disconnect =
      safe.direction === "output" ? this.#components.gpio.guardCalls(line, pulledTo(safe.level)) : calls;
    return `${disconnect};file,${markerOf(this.#directory, line)};${calls}`;
  }

  async #drive(line: number, signal: LineSignal): Promise<void> {
    const off = levelWhen(false, signal.inverted);
    const dma = dmaSignalOf(line, signal);
    if (dma !== undefined) void this.#start();
    if (dma !== undefined && (dma.steps === 0 || dma.steps === dma.range))
      return this.#hold(line, dma.steps === 0 ? "low" : "high");
    if (dma !== undefined && this.#program?.isReady === true && !this.#pulsing.has(line))
      await this.#hold(line, off);
    if (dma !== undefined && this.#program?.isReady === true) {
      const safe = this.#safeLevels.get(line) ?? off;
      this.#pulsing.set(line, safe);
      this.#lent.set(line, off);
      return this.#program.send(line, Number(safe === "high"), dma.hertz, dma.steps);
    }
    if (needsDma(signal) || this.#lent.has(line)) await this.#hold(line, off);
    if (needsDma(signal))
      throw new MeshError(
        "UNAVAILABLE",
        `PWM above 100 Hz needs DMA. ${this.#problem ?? "Its process is still starting"}`,
      );
    await this.#components.thread.change(line, signal);
  }

  /** Ends the pulses of the thread or the program, and has the kernel drive a steady level. */
  async #hold(line: number, level: Level): Promise<void> {
    await this.#components.thread.halt(line);
    if (this.#pulsing.has(line)) await this.#program?.send(line, Number(level === "high"));
    this.#pulsing.delete(line);
    await this.#components.gpio.configure(
      new Map([[line, { direction: "output", activeLow: false, drive: "push-pull", level }]]),
    );
    this.#lent.delete(line);
  }

  /** Resolves once the program is ready, or has failed. */
  async #start(): Promise<void> {
    this.#renewal ??= repeat(
      this.#components.clock,
      RENEW_EVERY_MS,
      () => this.#renew(),
      (error) => this.#components.logger.debug({ error }, "Failed to renew PWM by DMA"),
    );
    if (this.#program !== undefined || this.#problem !== undefined) return this.#program?.started;
    this.#program = new DmaConnection(
      { clock: this.#components.clock, onLost: (reason) => this.#onLost(reason) },
      `${this.#directory}/socket`,
    );
    await this.#program.started;
    for (const line of this.#dmaLines()) this.#waiting.add(line);
  }

  async #renew(): Promise<void> {
    for (const line of this.#waiting) {
      this.#queue
        .run(() => this.#resume(line))
        .catch((error: unknown) => this.#components.logger.debug({ error, line }, "Failed to resume PWM"));
    }
    if (this.#dmaLines().length === 0 && this.#pulsing.size === 0 && this.#waiting.size === 0) {
      this.#renewal?.cancel();
      this.#program?.close();
      this.#renewal = this.#program = this.#problem = undefined;
    }
    if (this.#program?.isReady === true) await this.#program.send();
  }

  /** A line whose deadline has passed belongs to the guard. */
  async #resume(line: number): Promise<void> {
    const signal = this.#signals.get(line);
    if (this.#components.deadlines?.isDue(line) === true && signal !== undefined) return;
    if (signal !== undefined) await this.#drive(line, signal);
    this.#waiting.delete(line);
  }

  #onLost(reason: string): void {
    if (this.#program?.isReady === false) this.#problem = reason;
    this.#program = undefined;
    if (this.#problem === undefined)
      this.#components.logger.error({ reason }, "PWM by DMA has failed: its pins are off until it restarts");
    else
      this.#components.logger.warn(
        { reason },
        "Software PWM cannot use DMA, so a thread times it, at up to 100 Hz",
      );
    for (const [line, safe] of this.#pulsing) {
      this.#waiting.add(line);
      try {
        this.#components.gpio.force(line, pulledTo(safe));
      } catch (error) {
        this.#components.logger.error({ error, line }, "Failed to disconnect a pin from DMA");
      }
    }
    this.#pulsing.clear();
  }

  #dmaLines(): number[] {
    return [...this.#signals]
      .filter(([line, signal]) => dmaSignalOf(line, signal) !== undefined)
      .map(([line]) => line);
  }
}

function needsDma({ onMs, periodMs }: LineSignal): boolean {
  return 1_000 / periodMs > THREAD_RANGE.maxFrequencyHz && onMs > 0 && onMs < periodMs;
}

/** @returns undefined if pigpio cannot make the signal */
function dmaSignalOf(
  line: number,
  { inverted, onMs, periodMs }: LineSignal,
): ReturnType<typeof signalOf> | undefined {
  const frequencyHz = 1_000 / periodMs;
  const steps = nearestSteps(frequencyHz);
  if (!DMA_LINES.includes(line) || periodMs !== 1_000 / steps.frequencyHz) return undefined;
  return signalOf({ frequencyHz, dutyCycle: onMs / periodMs, inverted }, steps);
}

/** DMA only sets and clears a pin's output latch, which has no effect on an input. */
function pulledTo(level: Level): LineConfig {
  return { ...idleInput, pull: level === "high" ? "up" : "down" };
}
