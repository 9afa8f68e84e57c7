import { deviceQueue } from "../device-queue.ts";
import type { GpioDriver } from "../gpio/gpio-driver.ts";
import { type LineSwitcher, levelWhen } from "./line-switcher.ts";
import type { PwmDriver } from "./pwm-driver.ts";
import { allEnded, PwmClaims, softwareOutputs } from "./pwm-rules.ts";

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
const RANGE = { minFrequencyHz: 0.1, maxFrequencyHz: 100 };
/** A thousandth of the shortest turn: no duty cycle is off by more than half of that. */
const STEP_MS = 0.01;

/** PWM by switching a line in time: up to 100 Hz, with pulses in steps of 10 us. */
export function softwarePwm(
  { gpio, switcher }: SoftwarePwmComponents,
  options: SoftwarePwmOptions,
): PwmDriver {
  const outputs = softwareOutputs(options.lines, RANGE);
  const queue = deviceQueue();
  /** Whether the signal of a line is inverted. */
  const invertedAt = new Map<number, boolean>();
  const claims = new PwmClaims();

  /** Makes an output of the line that is off. One that is turned upside down begins anew. */
  async function begin(line: number, inverted: boolean): Promise<void> {
    await off(line);
    const level = levelWhen(false, inverted);
    await gpio.configure(
      new Map([[line, { direction: "output", activeLow: false, drive: "push-pull", level }]]),
    );
    invertedAt.set(line, inverted);
  }

  /** Does nothing for a line without a signal; can be repeated when it fails. */
  async function off(line: number): Promise<void> {
    const inverted = invertedAt.get(line);
    if (inverted === undefined) return;
    await switcher.halt(line);
    await gpio.write([{ line, level: levelWhen(false, inverted) }]);
    invertedAt.delete(line);
  }

  return {
    name: "software-pwm",
    async start() {
      claims.start(outputs);
    },

    async stop() {
      await queue.run(async () => {
        claims.stop();
        try {
          await allEnded([...invertedAt.keys()].map((line) => off(line)));
        } finally {
          invertedAt.clear();
        }
      });
    },

    outputs: () => outputs,

    async set(line, method, setting) {
      return queue.run(async () => {
        const output = claims.check(line, method, setting);
        const { inverted, dutyCycle, frequencyHz } = setting;
        const periodMs = 1_000 / frequencyHz;
        const onMs =
          dutyCycle === 1
            ? periodMs
            : Math.min(Math.round((dutyCycle * periodMs) / STEP_MS) * STEP_MS, periodMs);
        if (invertedAt.get(line) !== inverted) await begin(line, inverted);
        claims.hold(output);
        await switcher.change(line, { periodMs, onMs, inverted });
        return { ...setting, dutyCycle: onMs / periodMs };
      });
    },

    async end(line) {
      await queue.run(async () => {
        if (claims.held(line) === undefined) return;
        await off(line);
        claims.release(line);
      });
    },
  };
}
