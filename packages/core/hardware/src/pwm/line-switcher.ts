import type { Level } from "../schemas/pin.ts";

/** What a switcher makes of a line that is an output already. */
export interface LineSignal extends Pick<Waveform, "periodMs" | "onMs"> {
  /** On is low. */
  readonly inverted: boolean;
}

/** Port: switches lines on and off in time, for PWM by software. */
export interface LineSwitcher {
  /**
   * Begins a signal or changes it. The line is as the signal has it when this resolves. One that could not be driven
   * keeps its signal: it is tried again with each change.
   *
   * @throws MeshError as `GpioDriver.write`
   */
  change(line: number, signal: LineSignal): Promise<void>;
  /** Leaves a line as it is at this moment. Nothing switches it any more when this resolves. */
  halt(line: number): Promise<void>;
}

/** What a line has to be for a signal to be on or off. */
export function levelWhen(on: boolean, inverted: boolean): Level {
  return on === inverted ? "low" : "high";
}

/** A signal in time: when it began, how long a turn is and for how much of each it is on. */
export interface Waveform {
  /** When a turn began, in ms of the monotonic clock; all others begin a multiple of the period from it. */
  readonly originMs: number;
  readonly periodMs: number;
  /** From 0 to the period. */
  readonly onMs: number;
}

export interface Phase {
  readonly on: boolean;
  /** When it changes next, in ms of the monotonic clock; null when it never does. */
  readonly changesAtMs: number | null;
}

/**
 * A timer that fires at the very moment of a change must find the change done: sums of fractions are off by less than
 * this, in ms.
 */
const ROUNDING_MS = 1e-6;

/**
 * Where a signal is at a moment. Computed from its origin, never from the change before: a timer that is late makes one
 * edge late and shifts no other, and a process that slept through turns leaves them out.
 */
export function phaseAt({ originMs, periodMs, onMs }: Waveform, nowMs: number): Phase {
  if (onMs <= 0) return { on: false, changesAtMs: null };
  if (onMs >= periodMs) return { on: true, changesAtMs: null };
  const turn = turnStart({ originMs, periodMs }, nowMs);
  const on = nowMs + ROUNDING_MS < turn + onMs;
  return { on, changesAtMs: turn + (on ? onMs : periodMs) };
}

/**
 * Begins a signal, or changes one within its turn: frequent changes do not make it stay on, as beginning a
 * new turn with each change would.
 *
 * @param before undefined: there was none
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
