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

export interface DmaSwitcher extends LineSwitcher {
  /** The calls with which the guard makes a line safe, whatever has become of the program. `safe` is not inverted. */
  guardCalls(line: number, safe: LineConfig): string;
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
export function dmaSwitcher(components: DmaSwitcherComponents, directory: string): DmaSwitcher {
  const { clock, deadlines, gpio, logger, thread } = components;
  const queue = deviceQueue();
  const signals = new Map<number, LineSignal>();
  const safeLevels = new Map<number, Level>();
  /** The lines that the program drives, each with its safe level. */
  const pulsing = new Map<number, Level>();
  /** The lines that are not as their signal says, because the program was not running. */
  const waiting = new Set<number>();
  /** The lines that DMA has had, which the guard or `onLost` may have made inputs; each with its off level. */
  const lent = new Map<number, Level>();
  let program: DmaConnection | undefined;
  /** Why the program did not start. It is tried again once all its signals have ended. */
  let problem: string | undefined;
  let renewal: Timer | undefined;

  async function drive(line: number, signal: LineSignal): Promise<void> {
    const off = levelWhen(false, signal.inverted);
    const dma = dmaSignalOf(line, signal);
    if (dma !== undefined) void start();
    if (dma !== undefined && (dma.steps === 0 || dma.steps === dma.range))
      return hold(line, dma.steps === 0 ? "low" : "high");
    if (dma !== undefined && program?.isReady === true && !pulsing.has(line)) await hold(line, off);
    if (dma !== undefined && program?.isReady === true) {
      const safe = safeLevels.get(line) ?? off;
      pulsing.set(line, safe);
      lent.set(line, off);
      return program.send(line, Number(safe === "high"), dma.hertz, dma.steps);
    }
    if (needsDma(signal) || lent.has(line)) await hold(line, off);
    if (needsDma(signal))
      throw new MeshError(
        "UNAVAILABLE",
        `PWM above 100 Hz needs DMA. ${problem ?? "Its process is still starting"}`,
      );
    await thread.change(line, signal);
  }

  /** Ends the pulses of the thread or the program, and has the kernel drive a steady level. */
  async function hold(line: number, level: Level): Promise<void> {
    await thread.halt(line);
    if (pulsing.has(line)) await program?.send(line, Number(level === "high"));
    pulsing.delete(line);
    await gpio.configure(
      new Map([[line, { direction: "output", activeLow: false, drive: "push-pull", level }]]),
    );
    lent.delete(line);
  }

  /** Resolves once the program is ready, or has failed. */
  async function start(): Promise<void> {
    renewal ??= repeat(clock, RENEW_EVERY_MS, renew, (error) =>
      logger.debug({ error }, "Failed to renew PWM by DMA"),
    );
    if (program !== undefined || problem !== undefined) return program?.started;
    program = new DmaConnection({ clock, onLost }, `${directory}/socket`);
    await program.started;
    for (const line of dmaLines()) waiting.add(line);
  }

  async function renew(): Promise<void> {
    for (const line of waiting) {
      queue
        .run(() => resume(line))
        .catch((error: unknown) => logger.debug({ error, line }, "Failed to resume PWM"));
    }
    if (dmaLines().length === 0 && pulsing.size === 0 && waiting.size === 0) {
      renewal?.cancel();
      program?.close();
      renewal = program = problem = undefined;
    }
    if (program?.isReady === true) await program.send();
  }

  /** A line whose deadline has passed belongs to the guard. */
  async function resume(line: number): Promise<void> {
    const signal = signals.get(line);
    if (deadlines?.isDue(line) === true && signal !== undefined) return;
    if (signal !== undefined) await drive(line, signal);
    waiting.delete(line);
  }

  function onLost(reason: string): void {
    if (program?.isReady === false) problem = reason;
    program = undefined;
    if (problem === undefined)
      logger.error({ reason }, "PWM by DMA has failed: its pins are off until it restarts");
    else logger.warn({ reason }, "Software PWM cannot use DMA, so a thread times it, at up to 100 Hz");
    for (const [line, safe] of pulsing) {
      waiting.add(line);
      try {
        gpio.force(line, pulledTo(safe));
      } catch (error) {
        logger.error({ error, line }, "Failed to disconnect a pin from DMA");
      }
    }
    pulsing.clear();
  }

  function dmaLines(): number[] {
    return [...signals]
      .filter(([line, signal]) => dmaSignalOf(line, signal) !== undefined)
      .map(([line]) => line);
  }

  return {
    async change(line, signal) {
      await queue.run(async () => {
        signals.set(line, signal);
        if (needsDma(signal)) await unlessLate(clock, START_WAIT_MS, start(), async () => {});
        await drive(line, signal);
      });
    },

    async halt(line) {
      await queue.run(async () => {
        const off = lent.get(line);
        signals.delete(line);
        await (off === undefined ? thread.halt(line) : hold(line, off));
      });
    },

    guardCalls(line, safe) {
      const calls = gpio.guardCalls(line, safe);
      if (!DMA_LINES.includes(line)) return calls;
      if (safe.direction === "output") safeLevels.set(line, safe.level);
      else safeLevels.delete(line);
      const disconnect = safe.direction === "output" ? gpio.guardCalls(line, pulledTo(safe.level)) : calls;
      return `${disconnect};file,${markerOf(directory, line)};${calls}`;
    },
  };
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
