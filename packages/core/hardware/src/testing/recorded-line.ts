import type { Clock } from "@pi-controller/runtime";
import type { GpioDriver } from "../gpio/gpio-driver.ts";
import type { PwmSetting } from "../pwm/pwm-driver.ts";
import type { Level } from "../schemas/pin.ts";

export interface LevelAt {
  readonly level: Level;
  readonly atMs: number;
}

/** Fake lines that record each level with its time, so that tests can measure a signal. */
export class RecordedLines implements Pick<GpioDriver, "configure" | "write"> {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #history = new Map<number, LevelAt[]>();
  /** Thrown by each write while it is set. */
  failure: Error | undefined;

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  async configure(lines: Parameters<GpioDriver["configure"]>[0]): Promise<void> {
    for (const [line, config] of lines) {
      if (config.direction === "output") this.#note(line, config.level);
    }
  }

  async write(levels: Parameters<GpioDriver["write"]>[0]): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    for (const { line, level } of levels) this.#note(line, level);
  }

  /** A line's transitions since `fromMs`, starting with its level at that time. */
  since(line: number, fromMs: number): readonly LevelAt[] {
    const history = this.#history.get(line) ?? [];
    const later = history.filter(({ atMs }) => atMs > fromMs);
    const before = history.findLast(({ atMs }) => atMs <= fromMs);
    return before === undefined ? later : [before, ...later];
  }

  level(line: number): Level | undefined {
    return this.#history.get(line)?.at(-1)?.level;
  }

  #note(line: number, level: Level): void {
    const history = this.#history.get(line) ?? [];
    if (history.at(-1)?.level !== level) history.push({ level, atMs: this.#clock.monotonic() });
    this.#history.set(line, history);
  }
}

/** Measures the PWM setting from recorded transitions; null if they contain no complete period. */
export function measured(changes: readonly LevelAt[], inverted: boolean): PwmSetting | null {
  const on = inverted ? "low" : "high";
  const begins = changes.slice(1).filter(({ level }) => level === on);
  const [first, second] = begins;
  const ends = changes.find(({ level, atMs }) => level !== on && first !== undefined && atMs > first.atMs);
  if (first === undefined || second === undefined || ends === undefined) return null;
  const periodMs = second.atMs - first.atMs;
  return { frequencyHz: 1_000 / periodMs, dutyCycle: (ends.atMs - first.atMs) / periodMs, inverted };
}
