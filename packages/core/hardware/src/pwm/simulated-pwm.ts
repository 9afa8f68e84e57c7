import { MeshError } from "@pi-controller/schema";
import type { PwmPin } from "../header/header.ts";
import { setOrDelete } from "../simulated/faults.ts";
import type { PwmDriver, PwmSetting } from "./pwm-driver.ts";
import { hardwareOutputs, PwmClaims } from "./pwm-rules.ts";

export interface SimulatedPwmOptions {
  /** The pins of the header that have PWM. */
  readonly pins: readonly PwmPin[];
  /** As with PWM of the kernel; false when left out. */
  readonly fixedFunction?: boolean;
}

/** What a test or a demonstration sees and does behind the driver's back. */
export interface SimulatedPwmControl {
  /** What is at a pin; null when there is no signal. */
  signalAt(line: number): PwmSetting | null;
  /** Lets each call for the pin fail for this reason; null: it works again. */
  fail(line: number, reason: string | null): void;
}

/** The clock that it divides, so that a step is 20 ns. */
const CLOCK_HZ = 50_000_000;
const RANGE = { minFrequencyHz: 0.1, maxFrequencyHz: 1_000_000 };

export function simulatedPwm(
  options: SimulatedPwmOptions,
): PwmDriver & { readonly control: SimulatedPwmControl } {
  const outputs = hardwareOutputs(options.pins, RANGE, options.fixedFunction ?? false);
  const signals = new Map<number, PwmSetting>();
  const failing = new Map<number, string>();
  const claims = new PwmClaims();

  function throwIfFailing(line: number): void {
    const reason = failing.get(line);
    if (reason !== undefined) throw new MeshError("UNAVAILABLE", `PWM at GPIO${line} fails: ${reason}`);
  }

  return {
    name: "simulated-pwm",
    control: {
      signalAt: (line) => signals.get(line) ?? null,
      fail: (line, reason) => setOrDelete(failing, line, reason),
    },
    async start() {
      claims.start(outputs);
    },

    async stop() {
      for (const { line } of claims.stop()) signals.delete(line);
    },

    outputs: () => outputs,

    async set(line, method, setting) {
      const output = claims.check(line, method, setting);
      throwIfFailing(line);
      claims.hold(output);
      // A signal that was left on at another pin of the channel is over.
      for (const other of outputs) if (other.channel === output.channel) signals.delete(other.line);
      const became = divided(setting);
      signals.set(line, became);
      return became;
    },

    async end(line, leave = "off") {
      const held = claims.held(line);
      if (held === undefined) return;
      throwIfFailing(line);
      claims.release(line);
      if (leave === "off" || !held.fixedFunction) signals.delete(line);
    },
  };
}

/** What a divider of whole steps makes of a setting. */
function divided({ frequencyHz, dutyCycle, inverted }: PwmSetting): PwmSetting {
  const period = Math.round(CLOCK_HZ / frequencyHz);
  return {
    frequencyHz: CLOCK_HZ / period,
    dutyCycle: Math.round(dutyCycle * period) / period,
    inverted,
  };
}
