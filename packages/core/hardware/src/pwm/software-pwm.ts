import { deviceQueue } from "../device-queue.ts";
import type { GpioDriver } from "../gpio/gpio-driver.ts";
import { type LineSwitcher, levelWhen } from "./line-switcher.ts";
import type { PwmDriver, PwmOutput, PwmSetting } from "./pwm-driver.ts";
import { allEnded, PwmClaims } from "./pwm-rules.ts";

export interface SoftwarePwmComponents {
  /** Started and stopped by others; its lines stay with it after the end of a signal, as outputs that are off. */
  readonly gpio: Pick<GpioDriver, "configure" | "write">;
  readonly switcher: LineSwitcher;
}

export interface SoftwarePwmOptions {
  /** BCM numbers of the lines that may have a signal. */
  readonly lines: readonly number[];
}

/**
 * Edges are late by a tenth of a millisecond at times, see `switching-thread.ts`: at 100 Hz that is as much as a duty
 * cycle may be off.
 */
const MIN_FREQUENCY_HZ = 0.1;
const MAX_FREQUENCY_HZ = 100;
/** A thousandth of the shortest turn: no duty cycle is off by more than half of that. */
const STEP_MS = 0.01;

/** PWM by switching a line in time: up to 100 Hz, with pulses in steps of 10 us. */
export function softwarePwm(components: SoftwarePwmComponents, options: SoftwarePwmOptions): PwmDriver {
  return new SoftwarePwm(components, options);
}

class SoftwarePwm implements PwmDriver {
  readonly name = "software-pwm";
  readonly #components: SoftwarePwmComponents;
  readonly #outputs: readonly PwmOutput[];
  readonly #queue = deviceQueue();
  /** Whether the signal of a line is inverted. */
  readonly #inverted = new Map<number, boolean>();
  readonly #claims = new PwmClaims();

  constructor(components: SoftwarePwmComponents, { lines }: SoftwarePwmOptions) {
    this.#components = components;
    this.#outputs = lines.map((line) => ({
      line,
      method: "software",
      channel: `software-${line}`,
      minFrequencyHz: MIN_FREQUENCY_HZ,
      maxFrequencyHz: MAX_FREQUENCY_HZ,
      fixedFunction: false,
    }));
  }

  async start(): Promise<void> {
    this.#claims.start(this.#outputs);
  }

  async stop(): Promise<void> {
    await this.#queue.run(async () => {
      this.#claims.stop();
      try {
        await allEnded([...this.#inverted.keys()].map((line) => this.#off(line)));
      } finally {
        this.#inverted.clear();
      }
    });
  }

  outputs(): readonly PwmOutput[] {
    return this.#outputs;
  }

  async set(line: number, method: PwmOutput["method"], setting: PwmSetting): Promise<PwmSetting> {
    return this.#queue.run(async () => {
      const output = this.#claims.check(line, method, setting);
      const { inverted, dutyCycle, frequencyHz } = setting;
      const periodMs = 1_000 / frequencyHz;
      const onMs =
        dutyCycle === 1
          ? periodMs
          : Math.min(Math.round((dutyCycle * periodMs) / STEP_MS) * STEP_MS, periodMs);
      if (this.#inverted.get(line) !== inverted) await this.#begin(line, inverted);
      this.#claims.hold(output);
      await this.#components.switcher.change(line, { periodMs, onMs, inverted });
      return { ...setting, dutyCycle: onMs / periodMs };
    });
  }

  async end(line: number): Promise<void> {
    await this.#queue.run(async () => {
      if (this.#claims.held(line) === undefined) return;
      await this.#off(line);
      this.#claims.release(line);
    });
  }

  /** Makes an output of the line that is off. One that is turned upside down begins anew. */
  async #begin(line: number, inverted: boolean): Promise<void> {
    await this.#off(line);
    const level = levelWhen(false, inverted);
    await this.#components.gpio.configure(
      new Map([[line, { direction: "output", activeLow: false, drive: "push-pull", level }]]),
    );
    this.#inverted.set(line, inverted);
  }

  /** Does nothing for a line without a signal; can be repeated when it fails. */
  async #off(line: number): Promise<void> {
    const inverted = this.#inverted.get(line);
    if (inverted === undefined) return;
    const { switcher, gpio } = this.#components;
    await switcher.halt(line);
    await gpio.write([{ line, level: levelWhen(false, inverted) }]);
    this.#inverted.delete(line);
  }
}
