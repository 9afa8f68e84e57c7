import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import type { PwmPin } from "../header/header.ts";
import type { PwmDriver, PwmOutput, PwmSetting } from "../pwm/pwm-driver.ts";
import {
  allEnded,
  hardwareOutputs,
  isCloseTo,
  notMadeSo,
  PwmClaims,
  softwareOutputs,
} from "../pwm/pwm-rules.ts";
import type { PigpioConnection, Request } from "./pigpio-connection.ts";
import { command } from "./wire.ts";

export interface PigpioPwmComponents {
  /** Started before this driver and stopped after it, by the GPIO driver. */
  readonly connection: PigpioConnection;
}

export interface PigpioPwmOptions {
  /** The pins of the header that have hardware PWM. */
  readonly pins: readonly PwmPin[];
  /** Lines that may have PWM by DMA, which pigpio times to 5 us. */
  readonly lines: readonly number[];
}

/**
 * Hardware PWM divides 250 MHz (375 on a Pi 4), which leaves 50 duty cycle steps at 5 MHz. Source: pigpio.c,
 * `gpioHardwarePWM`.
 */
const HARDWARE = { minFrequencyHz: 1, maxFrequencyHz: 5_000_000 } as const;
const HARDWARE_RANGE = 1_000_000;
/**
 * DMA PWM uses the nearest of 18 frequencies. At the default 5 us sample interval they are 8000, 4000, 2000, 1600,
 * 1000, 800, 500, 400, 320, 250, 200, 160, 100, 80, 50, 40, 20 and 10 Hz (abyz.me.uk/rpi/pigpio/pigs.html, "PFS"). A
 * servo needs 50 Hz and a duty cycle of 0.025 to 0.125 (500 to 2500 us), in steps of 5 us.
 */
export const BY_DMA = { minFrequencyHz: 10, maxFrequencyHz: 8_000 } as const;

/** PWM through pigpiod: hardware PWM on the pins that have it, and DMA PWM (reported as software) on all pins. */
export function pigpioPwm({ connection }: PigpioPwmComponents, { pins, lines }: PigpioPwmOptions): PwmDriver {
  const outputs = [...hardwareOutputs(pins, HARDWARE, false), ...softwareOutputs(lines, BY_DMA)];
  const queue = deviceQueue();
  const settings = new Map<number, PwmSetting>();
  const claims = new PwmClaims();
  connection.addUser({ restore });

  async function off({ line, method }: PwmOutput): Promise<void> {
    const { request } = connection;
    if (method === "hardware") await request(command.HP, line, 0, 0);
    else await request(command.PWM, line, 0);
    await request(command.WRITE, line, settings.get(line)?.inverted === true ? 1 : 0);
  }

  async function restore(request: Request): Promise<void> {
    for (const output of claims.allHeld()) {
      const setting = settings.get(output.line);
      if (setting === undefined) continue;
      await apply(output, signalOf(setting, await stepsAt(output, setting, request)), request);
    }
  }

  return {
    name: "pigpio-pwm",
    async start() {
      claims.start(outputs);
    },

    async stop() {
      await queue.run(async () => {
        const held = claims.stop();
        try {
          await allEnded(held.map((output) => off(output)));
        } finally {
          settings.clear();
        }
      });
    },

    outputs: () => outputs,

    async set(line, method, setting, granted) {
      return queue.run(async () => {
        const output = claims.check(line, method, setting);
        const { request } = connection;
        const signal = signalOf(setting, await stepsAt(output, setting, request));
        // Check before changing the pin, which may be driving a motor.
        if (!isCloseTo(setting, signal.made, granted)) throw notMadeSo(line, method, setting, [signal.made]);
        claims.hold(output);
        settings.set(line, setting);
        return apply(output, signal, request);
      });
    },

    async end(line, leave = "off") {
      await queue.run(async () => {
        const output = claims.held(line);
        if (output === undefined) return;
        if (leave === "off") await off(output);
        claims.release(line);
        settings.delete(line);
      });
    },
  };
}

/** The parameters sent to the daemon. */
interface Signal {
  readonly hertz: number;
  /** Number of steps out of `range` for which the pin is high. */
  readonly steps: number;
  readonly range: number;
  /** The resulting signal. */
  readonly made: PwmSetting;
}

/** An output's actual frequency and resolution for a requested frequency. Does not disturb a running signal. */
async function stepsAt(
  { line, method }: PwmOutput,
  { frequencyHz }: PwmSetting,
  request: Request,
): Promise<DmaSteps> {
  const hertz = Math.round(frequencyHz);
  if (method === "hardware") return { frequencyHz: hertz, range: HARDWARE_RANGE };
  const now = { frequencyHz: await request(command.PFG, line), range: await request(command.PRRG, line) };
  if (now.range < 1 || now.frequencyHz < 1) {
    throw new MeshError("UNAVAILABLE", `pigpiod reported an invalid PWM range or frequency for GPIO${line}`);
  }
  return nearestSteps(hertz, sampleIntervalOf(now));
}

export function signalOf({ dutyCycle, inverted }: PwmSetting, { frequencyHz, range }: DmaSteps): Signal {
  // pigpio cannot invert a signal, but the complementary duty cycle is equivalent.
  const steps = Math.round((inverted ? 1 - dutyCycle : dutyCycle) * range);
  const share = steps / range;
  const made = { frequencyHz, dutyCycle: inverted ? 1 - share : share, inverted };
  return { hertz: frequencyHz, steps, range, made };
}

/** @returns the actual signal */
async function apply(
  { line, method }: PwmOutput,
  { hertz, made, range, steps }: Signal,
  request: Request,
): Promise<PwmSetting> {
  if (method === "hardware") {
    await request(command.HP, line, hertz, steps);
    return { ...made, frequencyHz: await request(command.PFG, line) };
  }
  await request(command.PFS, line, hertz);
  // Use the full resolution at this frequency. Changing the range preserves a running signal's duty cycle.
  await request(command.PRS, line, range);
  await request(command.PWM, line, steps);
  return made;
}

/** The period of each pigpio frequency, in samples. Source: pigpio.c, `pwmRealRange`. */
const SAMPLES = [
  25, 50, 100, 125, 200, 250, 400, 500, 625, 800, 1_000, 1_250, 2_000, 2_500, 4_000, 5_000, 10_000, 20_000,
];
/** The sample intervals that the daemon can be started with. Source: pigpio.h, `gpioCfgClock`. */
const SAMPLE_US = [1, 2, 4, 5, 8, 10];
const DEFAULT_SAMPLE_US = 5;

export interface DmaSteps {
  readonly frequencyHz: number;
  /** Number of duty cycle steps. */
  readonly range: number;
}

/** Infers the daemon's sample interval, in us, from any line's frequency and range. */
export function sampleIntervalOf({ frequencyHz, range }: DmaSteps): number {
  // Another program left hardware PWM enabled on this line.
  if (!SAMPLES.includes(range)) return DEFAULT_SAMPLE_US;
  const measured = 1e6 / (frequencyHz * range);
  const distance = (us: number) => Math.abs(us - measured);
  return SAMPLE_US.reduce((nearest, us) => (distance(us) < distance(nearest) ? us : nearest));
}

/**
 * Rounds a frequency as the daemon does: to the nearest, with ties going up. Source: pigpio.c, `gpioSetPWMfrequency`.
 */
export function nearestSteps(wantedHz: number, sampleUs = DEFAULT_SAMPLE_US): DmaSteps {
  const all = SAMPLES.map((range) => ({ frequencyHz: Math.round(1e6 / (range * sampleUs)), range }));
  const distance = ({ frequencyHz }: DmaSteps) => Math.abs(frequencyHz - wantedHz);
  return all.reduce((nearest, steps) => (distance(steps) < distance(nearest) ? steps : nearest));
}
