import { type Clock, type Logger, LogLimiter, type Timer } from "@pi-controller/runtime";
import type { GpioDriver } from "../gpio/gpio-driver.ts";
import {
  changed,
  type LineSignal,
  type LineSwitcher,
  levelWhen,
  phaseAt,
  type Waveform,
} from "./line-switcher.ts";

export interface TimerSwitcherComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly gpio: Pick<GpioDriver, "write">;
}

const LOG_INTERVAL_MS = 60_000;

/**
 * Switches lines with timers of the event loop: exact on a virtual clock, and late by a millisecond or more on that of
 * a machine. Good for lines that are simulated, and for no others.
 */
export function timerSwitcher(components: TimerSwitcherComponents): LineSwitcher {
  const log = new LogLimiter(components.clock, LOG_INTERVAL_MS);
  const signals = new Map<number, SwitchedLine>();
  const begin = (line: number): SwitchedLine => {
    const signal = switchedLine(components, log, line);
    signals.set(line, signal);
    return signal;
  };
  return {
    change: (line, signal) => (signals.get(line) ?? begin(line)).change(signal),
    async halt(line) {
      const signal = signals.get(line);
      signals.delete(line);
      await signal?.halt();
    },
  };
}

interface SwitchedLine {
  change(signal: LineSignal): Promise<void>;
  halt(): Promise<void>;
}

/** A slow pin makes edges late, and never lets writes pile up: one runs at a time. */
function switchedLine(
  { clock, logger, gpio }: TimerSwitcherComponents,
  log: LogLimiter,
  line: number,
): SwitchedLine {
  let waveform: Waveform | undefined;
  let inverted = false;
  /** What was last written; undefined when that is not known. */
  let written: boolean | undefined;
  let timer: Timer | undefined;
  let turn: Promise<void> = Promise.resolve();
  let halted = false;

  /** One step after the one that runs. */
  function go(): Promise<void> {
    timer?.cancel();
    const stepped = turn.then(step);
    turn = stepped.catch(() => undefined);
    return stepped;
  }

  async function step(): Promise<void> {
    if (halted || waveform === undefined) return;
    timer?.cancel();
    const { on } = phaseAt(waveform, clock.monotonic());
    try {
      if (on !== written) {
        written = undefined;
        await gpio.write([{ line, level: levelWhen(on, inverted) }]);
        written = on;
      }
    } finally {
      schedule(waveform);
    }
  }

  function schedule(current: Waveform): void {
    const nowMs = clock.monotonic();
    const { on, changesAtMs } = phaseAt(current, nowMs);
    // Late already, when driving took long; or at the next change, which is also when a failed write is repeated.
    const atMs = written !== undefined && on !== written ? nowMs : changesAtMs;
    if (halted || atMs === null) return;
    timer = clock.setTimer(() => void go().catch(onError), atMs - nowMs);
  }

  /** The signal tries again at its next change. */
  function onError(error: unknown): void {
    log.limit("drive", (suppressed) =>
      logger.warn({ error, line, suppressed }, "A pin could not be driven for its PWM signal"),
    );
  }

  return {
    async change(signal) {
      waveform = changed(waveform, signal, clock.monotonic());
      if (signal.inverted !== inverted) written = undefined;
      inverted = signal.inverted;
      await go();
    },

    async halt() {
      halted = true;
      timer?.cancel();
      await turn;
    },
  };
}
