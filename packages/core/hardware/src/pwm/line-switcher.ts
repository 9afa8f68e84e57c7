import type { Level } from "../schemas/pin.ts";

/** The signal to generate on a line that is already an output. */
export interface LineSignal extends Pick<Waveform, "periodMs" | "onMs"> {
  /** Active low. */
  readonly inverted: boolean;
}

/** Port: toggles lines on schedule, for software PWM. */
export interface LineSwitcher {
  /**
   * Starts or changes a signal. The line matches the signal when this resolves. A line that could not be driven keeps
   * its signal and is retried at each transition.
   *
   * @throws MeshError as `GpioDriver.write`
   */
  change(line: number, signal: LineSignal): Promise<void>;
  /** Stops toggling a line and leaves it at its current level. No more writes occur once this resolves. */
  halt(line: number): Promise<void>;
}

/** The line level for a signal's on or off phase. */
export function levelWhen(on: boolean, inverted: boolean): Level {
  return on === inverted ? "low" : "high";
}

/** A periodic signal's origin, period and on time. */
export interface Waveform {
  /** Monotonic start time of one period. All other periods start a whole number of periods from it. */
  readonly originMs: number;
  readonly periodMs: number;
  /** From 0 to the period. */
  readonly onMs: number;
}

export interface Phase {
  readonly on: boolean;
  /** Monotonic time of the next transition; null if there is none. */
  readonly changesAtMs: number | null;
}

/** Tolerance for floating-point error, so that a timer firing exactly at a transition sees the new phase. */
const ROUNDING_MS = 1e-6;

/**
 * A signal's phase at a given time. It is computed from the origin rather than the previous transition, so a late timer
 * delays only one edge and a stalled process skips the periods that it missed.
 */
export function phaseAt({ originMs, periodMs, onMs }: Waveform, nowMs: number): Phase {
  if (onMs <= 0) return { on: false, changesAtMs: null };
  if (onMs >= periodMs) return { on: true, changesAtMs: null };
  const turn = turnStart({ originMs, periodMs }, nowMs);
  const on = nowMs + ROUNDING_MS < turn + onMs;
  return { on, changesAtMs: turn + (on ? onMs : periodMs) };
}

/**
 * Starts a signal, or changes one without restarting its period. Restarting on each change would let frequent changes
 * hold the signal on.
 *
 * @param before undefined if there was no signal
 */
export function changed(
  before: Waveform | undefined,
  { periodMs, onMs }: Pick<Waveform, "periodMs" | "onMs">,
  nowMs: number,
): Waveform {
  const isOff = before === undefined || before.onMs === 0;
  return { originMs: isOff ? nowMs : turnStart(before, nowMs), periodMs, onMs };
}

function turnStart({ originMs, periodMs }: Pick<Waveform, "originMs" | "periodMs">, nowMs: number): number {
  return originMs + Math.floor((nowMs + ROUNDING_MS - originMs) / periodMs) * periodMs;
}
