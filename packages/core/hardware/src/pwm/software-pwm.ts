import { deviceQueue } from "../device-queue.ts";
import type { GpioDriver } from "../gpio/gpio-driver.ts";
import { BY_DMA, nearestSteps, signalOf } from "../pigpio/pigpio-pwm.ts";
import { type LineSwitcher, levelWhen } from "./line-switcher.ts";
import type { PwmDriver, PwmSetting } from "./pwm-driver.ts";
import { allEnded, isCloseTo, notMadeSo, PwmClaims, softwareOutputs } from "./pwm-rules.ts";

export interface SoftwarePwmComponents {
  /** Started and stopped by the caller. After a signal ends, its line remains held as an inactive output. */
  readonly gpio: Pick<GpioDriver, "configure" | "write">;
  readonly switcher: LineSwitcher;
}

export interface SoftwarePwmOptions {
  /** BCM numbers of the lines that may have a signal. */
  readonly lines: readonly number[];
  /** Whether the switcher also makes pigpio's frequencies above 100 Hz. */
  readonly hasDma?: boolean;
}

/** Edges can be 0.1 ms late (see `switching-thread.ts`), which at 100 Hz equals the duty cycle tolerance. */
export const THREAD_RANGE = { minFrequencyHz: 0.1, maxFrequencyHz: 100 };
/** A thousandth of the shortest period, so rounding changes a duty cycle by at most 0.0005. */
const STEP_MS = 0.01;

/** Software PWM that toggles a line at up to 100 Hz, with a pulse resolution of 10 us, or faster by DMA. */
export function softwarePwm(
  { gpio, switcher }: SoftwarePwmComponents,
  options: SoftwarePwmOptions,
): PwmDriver {
  const { maxFrequencyHz } = options.hasDma === true ? BY_DMA : THREAD_RANGE;
  const outputs = softwareOutputs(options.lines, { ...THREAD_RANGE, maxFrequencyHz });
  const queue = deviceQueue();
  /** Whether the signal of a line is inverted. */
  const invertedAt = new Map<number, boolean>();
  const claims = new PwmClaims();

  /** Configures the line as an output, without a glitch if it is to be always on. Also restarts a signal whose polarity changes. */
  async function begin(line: number, { dutyCycle, inverted }: PwmSetting): Promise<void> {
    // Going through the old polarity's inactive level would be a pulse.
    if (invertedAt.has(line)) await switcher.halt(line);
    const level = levelWhen(dutyCycle === 1, inverted);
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

    async set(line, method, setting, granted) {
      return queue.run(async () => {
        const output = claims.check(line, method, setting);
        const isFast = setting.frequencyHz > THREAD_RANGE.maxFrequencyHz;
        const made = isFast ? signalOf(setting, nearestSteps(setting.frequencyHz)).made : inSteps(setting);
        if (!isCloseTo(setting, made, granted)) throw notMadeSo(line, method, setting, [made]);
        const { inverted, dutyCycle, frequencyHz } = made;
        const periodMs = 1_000 / frequencyHz;
        if (invertedAt.get(line) !== inverted) await begin(line, setting);
        claims.hold(output);
        await switcher.change(line, { periodMs, onMs: dutyCycle * periodMs, inverted });
        return made;
      });
    },

    async end(line, leave = "off") {
      await queue.run(async () => {
        if (claims.held(line) === undefined) return;
        await (leave === "off" ? off(line) : switcher.halt(line));
        invertedAt.delete(line);
        claims.release(line);
      });
    },
  };
}

function inSteps(setting: PwmSetting): PwmSetting {
  if (setting.dutyCycle === 1) return setting;
  const periodMs = 1_000 / setting.frequencyHz;
  const onMs = Math.round((setting.dutyCycle * periodMs) / STEP_MS) * STEP_MS;
  return { ...setting, dutyCycle: Math.min(onMs / periodMs, 1) };
}
