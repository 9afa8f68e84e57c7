import type { GpioMode, GpioValue, Level, NodeGpio, Pull } from "@pi-controller/hardware/schemas";

/** A pin's function, in pigpio's units. */
export type Signal =
  | { readonly kind: "input" | "output" }
  /** `duty` is out of the pin's `range`. */
  | { readonly kind: "pwm"; readonly duty: number }
  | { readonly kind: "servo"; readonly pulseWidthUs: number }
  /** `duty` is out of `HARDWARE_PWM_RANGE`. */
  | { readonly kind: "hardware-pwm"; readonly frequencyHz: number; readonly duty: number };

/** The settings that programs have requested for a pin. pigpio keeps each setting while the pin does something else. */
export interface PinState {
  readonly signal: Signal;
  /** The level that it has as an output. */
  readonly level: Level;
  readonly pull: Pull;
  readonly glitchFilterUs: number;
  readonly range: number;
  readonly frequencyHz: number;
  /** It stays undriven until a program writes to it, although it still counts as an output. */
  readonly isHalted: boolean;
  /** Its pull while it is halted: toward off if it has been driven, and otherwise the one that it had as an input. */
  readonly haltedPull: Pull;
}

/** The board's capabilities for a pin. */
export interface PinFeatures {
  readonly powerUpPull: Pull;
  readonly pwm: NodeGpio["pwm"];
}

export const HARDWARE_PWM_RANGE = 1_000_000;
const SERVO_HZ = 50;
/** pigpiod's defaults. */
const DEFAULT_PWM = { range: 255, frequencyHz: 800 };
/** The only frequencies from 100 Hz up that a pin with PWM by DMA has. */
const DMA_FREQUENCIES = [8_000, 4_000, 2_000, 1_600, 1_000, 800, 500, 400, 320, 250, 200, 160, 100];

export function featuresOf({ header, pwm }: Pick<NodeGpio, "header" | "pwm">, gpio: number): PinFeatures {
  return {
    powerUpPull: header.find((pin) => pin.gpio === gpio)?.powerUpPull ?? "none",
    pwm: pwm.filter((channel) => channel.gpio === gpio),
  };
}

/** The state of a pin that no program has changed, which is also its safe state. */
export function initialState(features: PinFeatures): PinState {
  return {
    signal: { kind: "input" },
    level: "low",
    pull: features.powerUpPull,
    glitchFilterUs: 0,
    range: DEFAULT_PWM.range,
    frequencyHz: nearestFrequency(features, DEFAULT_PWM.frequencyHz),
    isHalted: false,
    haltedPull: features.powerUpPull,
  };
}

/** Like pigpio, which has a list of frequencies, picks the nearest one that the pin can do. */
export function nearestFrequency({ pwm }: PinFeatures, frequencyHz: number): number {
  const highest = Math.floor(Math.max(...pwm.map(({ maxFrequencyHz }) => maxFrequencyHz)));
  const distance = (hertz: number) => Math.abs(hertz - frequencyHz);
  if (highest === DMA_FREQUENCIES[0] && frequencyHz > 100)
    return DMA_FREQUENCIES.reduce((nearest, hertz) =>
      distance(hertz) < distance(nearest) ? hertz : nearest,
    );
  return Math.max(1, Math.min(frequencyHz, highest));
}

export function isDriven({ signal, isHalted }: PinState): boolean {
  return signal.kind !== "input" && !isHalted;
}

/** Forgets an output's value. gpiozero would skip a write of the duty cycle that the pin already seems to have. */
export function halted(state: PinState): PinState {
  const { signal } = state;
  const off =
    "duty" in signal
      ? { ...signal, duty: 0 }
      : signal.kind === "servo"
        ? { ...signal, pulseWidthUs: 0 }
        : signal;
  return { ...state, signal: off, level: "low", isHalted: true, haltedPull: "down" };
}

/** The mode that gives a pin this state. @param isWatched whether any program wants its edges */
export function modeOf(state: PinState, features: PinFeatures, isWatched: boolean): GpioMode {
  const { signal, level, frequencyHz, isHalted } = state;
  // A pin that an overlay gave to PWM can do nothing else, and gpiozero makes each pin an input and an output first.
  const isPwmOnly = features.pwm.some(({ fixedFunction }) => fixedFunction);
  if (isHalted || signal.kind === "input") {
    if (isPwmOnly) return pwmMode(frequencyHz, 0);
    const pull = isHalted ? state.haltedPull : state.pull;
    // pigpio's glitch filter applies only to notifications.
    const debounceMs = isWatched ? state.glitchFilterUs / 1_000 : 0;
    return { kind: "input", pull, activeLow: false, edges: isWatched ? "both" : "none", debounceMs };
  }
  switch (signal.kind) {
    case "pwm":
      return pwmMode(frequencyHz, signal.duty / state.range);
    case "servo":
      return pwmMode(SERVO_HZ, (signal.pulseWidthUs * SERVO_HZ) / 1e6);
    case "hardware-pwm":
      return pwmMode(signal.frequencyHz, signal.duty / HARDWARE_PWM_RANGE, "hardware");
    case "output":
      if (isPwmOnly) return pwmMode(frequencyHz, level === "high" ? 1 : 0);
      return { kind: "output", activeLow: false, drive: "push-pull", initial: level };
  }
}

function pwmMode(frequencyHz: number, dutyCycle: number, method: "auto" | "hardware" = "auto"): GpioMode {
  return { kind: "pwm", method, frequencyHz, dutyCycle, inverted: false };
}

/**
 * The write that takes a pin from one mode to another.
 *
 * @returns undefined if that needs a change of mode, as does a new frequency, for which the node may pick another PWM method
 */
export function writeBetween(from: GpioMode, to: GpioMode): GpioValue | undefined {
  if (from.kind === "output" && to.kind === "output") return { level: to.initial };
  if (from.kind !== "pwm" || to.kind !== "pwm") return undefined;
  return from.method === to.method && from.frequencyHz === to.frequencyHz
    ? { dutyCycle: to.dutyCycle }
    : undefined;
}
