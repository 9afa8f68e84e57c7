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
 * Toggles lines with event loop timers, which are exact on a virtual clock but a millisecond or more late on a real
 * one. Suitable only for simulated lines.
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

/** Runs one write at a time, so a slow pin delays edges but never builds a backlog. */
function switchedLine(
  { clock, logger, gpio }: TimerSwitcherComponents,
  log: LogLimiter,
  line: number,
): SwitchedLine {
  let waveform: Waveform | undefined;
  let inverted = false;
  /** The last value written, or undefined if unknown. */
  let written: boolean | undefined;
  let timer: Timer | undefined;
  let turn: Promise<void> = Promise.resolve();
  let halted = false;

  /** Queues a step after the running one. */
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
    // Run now if a slow write made us late; otherwise at the next transition, which also retries a failed write.
    const atMs = written !== undefined && on !== written ? nowMs : changesAtMs;
    if (halted || atMs === null) return;
    timer = clock.setTimer(() => void go().catch(onError), atMs - nowMs);
  }

  /** The write is retried at the next transition. */
  function onError(error: unknown): void {
    log.limit("drive", (suppressed) =>
      logger.warn({ error, line, suppressed }, "Failed to drive a pin for software PWM"),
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
