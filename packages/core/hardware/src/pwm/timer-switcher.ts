import { type Clock, type Logger, LogLimiter, type Timer } from "@pi-controller/runtime";
import type { GpioDriver } from "../gpio/gpio-driver.ts";
import {
  changed,
  type LineSignal,
  type LineSwitcher,
  levelWhen,
  phaseAt,
  type Waveform,
} from "./line-switcher.ts";

export interface TimerSwitcherComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly gpio: Pick<GpioDriver, "write">;
}

const LOG_INTERVAL_MS = 60_000;

/**
 * Switches lines with timers of the event loop: exact on a virtual clock, and late by a millisecond or more on that of
 * a machine. Good for lines that are simulated, and for no others.
 */
export function timerSwitcher(components: TimerSwitcherComponents): LineSwitcher {
  const { clock, logger, gpio } = components;
  const log = new LogLimiter(clock, LOG_INTERVAL_MS);
  const signals = new Map<number, SwitchedLine>();
  const begin = (line: number): SwitchedLine => {
    const signal = new SwitchedLine({
      clock,
      drive: (on, inverted) => gpio.write([{ line, level: levelWhen(on, inverted) }]),
      onError: (error) =>
        log.limit("drive", (suppressed) =>
          logger.warn({ error, line, suppressed }, "A pin could not be driven for its PWM signal"),
        ),
    });
    signals.set(line, signal);
    return signal;
  };
  return {
    change: (line, signal) => (signals.get(line) ?? begin(line)).change(signal),
    async halt(line) {
      const signal = signals.get(line);
      signals.delete(line);
      await signal?.halt();
    },
  };
}

interface SwitchedLineComponents {
  readonly clock: Clock;
  readonly drive: (on: boolean, inverted: boolean) => Promise<void>;
  /** Told of a pin that could not be driven; the signal tries again at its next change. */
  readonly onError: (error: unknown) => void;
}

/** A slow pin makes edges late, and never lets writes pile up: one runs at a time. */
class SwitchedLine {
  readonly #components: SwitchedLineComponents;
  #waveform: Waveform | undefined;
  #inverted = false;
  /** What was last written; undefined when that is not known. */
  #on: boolean | undefined;
  #timer: Timer | undefined;
  #turn: Promise<void> = Promise.resolve();
  #halted = false;

  constructor(components: SwitchedLineComponents) {
    this.#components = components;
  }

  async change(signal: LineSignal): Promise<void> {
    this.#waveform = changed(this.#waveform, signal, this.#components.clock.monotonic());
    if (signal.inverted !== this.#inverted) this.#on = undefined;
    this.#inverted = signal.inverted;
    await this.#go();
  }

  async halt(): Promise<void> {
    this.#halted = true;
    this.#timer?.cancel();
    await this.#turn;
  }

  /** One step after the one that runs. */
  #go(): Promise<void> {
    this.#timer?.cancel();
    const step = this.#turn.then(() => this.#step());
    this.#turn = step.catch(() => undefined);
    return step;
  }

  async #step(): Promise<void> {
    if (this.#halted || this.#waveform === undefined) return;
    this.#timer?.cancel();
    const { clock, drive } = this.#components;
    const { on } = phaseAt(this.#waveform, clock.monotonic());
    try {
      if (on !== this.#on) {
        this.#on = undefined;
        await drive(on, this.#inverted);
        this.#on = on;
      }
    } finally {
      this.#schedule(this.#waveform);
    }
  }

  #schedule(waveform: Waveform): void {
    const { clock, onError } = this.#components;
    const nowMs = clock.monotonic();
    const { on, changesAtMs } = phaseAt(waveform, nowMs);
    // Late already, when driving took long; or at the next change, which is also when a failed write is repeated.
    const atMs = this.#on !== undefined && on !== this.#on ? nowMs : changesAtMs;
    if (this.#halted || atMs === null) return;
    this.#timer = clock.setTimer(() => void this.#go().catch(onError), atMs - nowMs);
  }
}
