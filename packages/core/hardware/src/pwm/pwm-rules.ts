import { MeshError } from "@pi-controller/schema";
import type { PwmPin } from "../header/header.ts";
import type { GrantedSignal, PwmOutput, PwmSetting } from "./pwm-driver.ts";

type FrequencyRange = Pick<PwmOutput, "minFrequencyHz" | "maxFrequencyHz">;

/** @param fixedFunction see `PwmOutput` */
export function hardwareOutputs(
  pins: readonly PwmPin[],
  range: FrequencyRange,
  fixedFunction: boolean,
): readonly PwmOutput[] {
  return pins.map(({ gpio, channel }) => ({
    line: gpio,
    method: "hardware",
    channel,
    ...range,
    fixedFunction,
  }));
}

/** Each line is a channel of its own. */
export function softwareOutputs(lines: readonly number[], range: FrequencyRange): readonly PwmOutput[] {
  const common = { ...range, fixedFunction: false };
  return lines.map((line) => ({ line, method: "software", channel: `software-${line}`, ...common }));
}

/** Tracks channel ownership and validates requests, with the same rules for all adapters. */
export class PwmClaims {
  #outputs: readonly PwmOutput[] = [];
  readonly #byLine = new Map<number, PwmOutput>();
  /** Creates the error that rejects calls; undefined while the adapter is started. */
  #refusal: (() => MeshError) | undefined = pwmNotStarted;

  start(outputs: readonly PwmOutput[]): void {
    this.#outputs = outputs;
    this.#byLine.clear();
    this.#refusal = undefined;
  }

  /** @returns the outputs that were held */
  stop(refusal = pwmNotStarted): readonly PwmOutput[] {
    const held = this.allHeld();
    this.#byLine.clear();
    this.#refusal = refusal;
    return held;
  }

  /**
   * Validates a setting without changing anything. Call `hold` once the hardware has accepted it.
   *
   * @returns the output
   * @throws MeshError OUT_OF_RANGE; FAILED_PRECONDITION if another pin uses the channel, the line has a signal by the
   *   other method, or the adapter is stopped
   */
  check(line: number, method: PwmOutput["method"], setting: PwmSetting): PwmOutput {
    this.#demandStarted();
    const output = this.#outputs.find((each) => each.line === line && each.method === method);
    if (output === undefined) {
      throw new MeshError("OUT_OF_RANGE", `GPIO${line} has no ${method} PWM${this.#others(method)}`);
    }
    checkRange(output, setting);
    for (const held of this.#byLine.values()) {
      if (held.line !== line && held.channel === output.channel) {
        throw new MeshError(
          "FAILED_PRECONDITION",
          `GPIO${line} needs the PWM channel ${output.channel}, which is in use by GPIO${held.line}`,
        );
      }
    }
    const held = this.#byLine.get(line);
    if (held !== undefined && held.method !== method) throw otherMethod(line, held.method, method);
    return output;
  }

  hold(output: PwmOutput): void {
    this.#byLine.set(output.line, output);
  }

  release(line: number): void {
    this.#byLine.delete(line);
  }

  /** @throws MeshError FAILED_PRECONDITION when the adapter is stopped */
  held(line: number): PwmOutput | undefined {
    this.#demandStarted();
    return this.#byLine.get(line);
  }

  allHeld(): readonly PwmOutput[] {
    return [...this.#byLine.values()];
  }

  #demandStarted(): void {
    if (this.#refusal !== undefined) throw this.#refusal();
  }

  #others(method: PwmOutput["method"]): string {
    const lines = this.#outputs.filter((each) => each.method === method).map((each) => `GPIO${each.line}`);
    return lines.length === 0
      ? ", and neither does any other pin"
      : `; it is available on ${lines.join(", ")}`;
  }
}

function checkRange(output: PwmOutput, { frequencyHz, dutyCycle }: PwmSetting): void {
  const { line, method, minFrequencyHz, maxFrequencyHz } = output;
  if (!(frequencyHz >= minFrequencyHz && frequencyHz <= maxFrequencyHz)) {
    throw new MeshError(
      "OUT_OF_RANGE",
      `The ${method} PWM of GPIO${line} supports ${minFrequencyHz} to ${maxFrequencyHz} Hz, not ${frequencyHz} Hz`,
    );
  }
  if (!(dutyCycle >= 0 && dutyCycle <= 1)) {
    throw new MeshError("OUT_OF_RANGE", `The duty cycle must be from 0 to 1, not ${dutyCycle}`);
  }
}

/** An error that all `PwmDriver` adapters share. */

function pwmNotStarted(): MeshError {
  return new MeshError("FAILED_PRECONDITION", "PWM is not started");
}

/**
 * Maximum deviation from the requested signal: 0.01 in duty cycle and 2 % in frequency. More would move a servo or
 * motor to an unintended position.
 */
const TOLERANCE = { dutyCycle: 0.01, frequency: 0.02 } as const;
/** Tolerance for floating-point error. */
const ROUNDING = 1e-9;

/** Whether a signal is within tolerance of the request. For a `granted` value, the nearest match always passes. */
export function isCloseTo(asked: PwmSetting, made: PwmSetting, granted?: GrantedSignal): boolean {
  return (
    (asked.dutyCycle === granted?.dutyCycle ||
      Math.abs(made.dutyCycle - asked.dutyCycle) <= TOLERANCE.dutyCycle + ROUNDING) &&
    (asked.frequencyHz === granted?.frequencyHz ||
      Math.abs(made.frequencyHz / asked.frequencyHz - 1) <= TOLERANCE.frequency + ROUNDING)
  );
}

/** @param possible the closest achievable signals */
export function notMadeSo(
  line: number,
  method: PwmOutput["method"],
  asked: PwmSetting,
  possible: readonly Pick<PwmSetting, "dutyCycle" | "frequencyHz">[],
): MeshError {
  const text = ({ dutyCycle, frequencyHz }: Pick<PwmSetting, "dutyCycle" | "frequencyHz">) =>
    `a duty cycle of ${Number(dutyCycle.toFixed(4))} at ${Number(frequencyHz.toFixed(3))} Hz`;
  return new MeshError(
    "OUT_OF_RANGE",
    `The ${method} PWM of GPIO${line} cannot generate ${text(asked)}; the closest possible is ${possible.map(text).join(", or ")}`,
  );
}

export function otherMethod(line: number, held: PwmOutput["method"], wanted: PwmOutput["method"]): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `GPIO${line} already has a ${held} PWM signal: stop it before you start a ${wanted} PWM signal`,
  );
}

/** Waits for all signals to end. @throws AggregateError with the failures */
export async function allEnded(endings: readonly Promise<void>[]): Promise<void> {
  const results = await Promise.allSettled(endings);
  const failed = results.flatMap((result) =>
    result.status === "rejected" ? [result.reason as unknown] : [],
  );
  if (failed.length > 0) throw new AggregateError(failed, "Could not stop all PWM signals");
}
