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
 * Of hardware: it divides 250 MHz (375 on a Pi 4); at 5 MHz fifty steps of a duty cycle are left.
 * Source: pigpio.c, `gpioHardwarePWM`.
 */
const HARDWARE = { minFrequencyHz: 1, maxFrequencyHz: 5_000_000 } as const;
const HARDWARE_RANGE = 1_000_000;
/**
 * By DMA there are 18 frequencies, and the nearest one is taken: 8000, 4000, 2000, 1600, 1000, 800, 500, 400, 320,
 * 250, 200, 160, 100, 80, 50, 40, 20 and 10 Hz unless the daemon was told to sample otherwise than each 5 us
 * (abyz.me.uk/rpi/pigpio/pigs.html, "PFS"). A servo takes 50 Hz and a duty cycle of 0.025 to 0.125 (500 to 2500 us),
 * in steps of 5 us.
 */
const BY_DMA = { minFrequencyHz: 10, maxFrequencyHz: 8_000 } as const;

/** PWM through pigpiod, by hardware at the pins that have it and by DMA, called software, at all. */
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
        // Before the pin hears of it: what is attached to it may be a motor.
        if (!isCloseTo(setting, signal.made, granted)) throw notMadeSo(line, method, setting, [signal.made]);
        claims.hold(output);
        settings.set(line, setting);
        return apply(output, signal, request);
      });
    },

    async end(line) {
      await queue.run(async () => {
        const output = claims.held(line);
        if (output === undefined) return;
        await off(output);
        claims.release(line);
        settings.delete(line);
      });
    },
  };
}

/** What is told to the daemon. */
interface Signal {
  readonly hertz: number;
  /** Of `range`, for how many it is high. */
  readonly steps: number;
  readonly range: number;
  /** What that makes of the pin. */
  readonly made: PwmSetting;
}

/** What an output has at a frequency. Only reads: a signal that runs at the line is left alone. */
async function stepsAt(
  { line, method }: PwmOutput,
  { frequencyHz }: PwmSetting,
  request: Request,
): Promise<DmaSteps> {
  const hertz = Math.round(frequencyHz);
  if (method === "hardware") return { frequencyHz: hertz, range: HARDWARE_RANGE };
  const now = { frequencyHz: await request(command.PFG, line), range: await request(command.PRRG, line) };
  if (now.range < 1 || now.frequencyHz < 1) {
    throw new MeshError("UNAVAILABLE", `pigpiod knows no steps of PWM at GPIO${line}`);
  }
  return nearestSteps(hertz, sampleIntervalOf(now));
}

function signalOf({ dutyCycle, inverted }: PwmSetting, { frequencyHz, range }: DmaSteps): Signal {
  // pigpio turns no signal upside down; one that is on for the rest of the time is the same.
  const steps = Math.round((inverted ? 1 - dutyCycle : dutyCycle) * range);
  const share = steps / range;
  const made = { frequencyHz, dutyCycle: inverted ? 1 - share : share, inverted };
  return { hertz: frequencyHz, steps, range, made };
}

/** @returns what it has become */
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
  // As many steps as there are at this frequency; it keeps the share of a signal that runs.
  await request(command.PRS, line, range);
  await request(command.PWM, line, steps);
  return made;
}

/** How long one turn of each of pigpio's frequencies takes, in samples. Source: pigpio.c, `pwmRealRange`. */
const SAMPLES = [
  25, 50, 100, 125, 200, 250, 400, 500, 625, 800, 1_000, 1_250, 2_000, 2_500, 4_000, 5_000, 10_000, 20_000,
];
/** Microseconds between two samples, as the daemon is told at its start. Source: pigpio.h, `gpioCfgClock`. */
const SAMPLE_US = [1, 2, 4, 5, 8, 10];
const DEFAULT_SAMPLE_US = 5;

export interface DmaSteps {
  readonly frequencyHz: number;
  /** So many steps has a duty cycle. */
  readonly range: number;
}

/** How often a daemon samples, in us, by what it has at any line. */
export function sampleIntervalOf({ frequencyHz, range }: DmaSteps): number {
  // Somebody else has left hardware PWM on there.
  if (!SAMPLES.includes(range)) return DEFAULT_SAMPLE_US;
  const measured = 1e6 / (frequencyHz * range);
  const distance = (us: number) => Math.abs(us - measured);
  return SAMPLE_US.reduce((nearest, us) => (distance(us) < distance(nearest) ? us : nearest));
}

/** What the daemon makes of a frequency: the nearest one, the higher of two. Source: pigpio.c, `gpioSetPWMfrequency`. */
export function nearestSteps(wantedHz: number, sampleUs: number): DmaSteps {
  const all = SAMPLES.map((range) => ({ frequencyHz: Math.round(1e6 / (range * sampleUs)), range }));
  const distance = ({ frequencyHz }: DmaSteps) => Math.abs(frequencyHz - wantedHz);
  return all.reduce((nearest, steps) => (distance(steps) < distance(nearest) ? steps : nearest));
}
