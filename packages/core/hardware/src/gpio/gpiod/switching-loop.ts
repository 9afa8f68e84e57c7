import { changed, type LineSignal, phaseAt, type Waveform } from "../../pwm/line-switcher.ts";

/** Where an output is, for a thread that drives it past the driver. */
export interface LineAccess {
  /** Of the kernel's request that the line belongs to. */
  readonly descriptor: number;
  /** Which of the request's lines it is. */
  readonly index: number;
}

export interface SwitchingLoopComponents {
  /** Monotonic. */
  readonly nowMs: () => number;
  /** @returns 0, or the number of the kernel's error */
  readonly drive: (access: LineAccess, high: boolean) => number;
  /** Told of a line that cannot be driven any more, once until it can. */
  readonly onFailure: (line: number, errno: number) => void;
}

interface Switched {
  readonly access: LineAccess;
  readonly inverted: boolean;
  readonly waveform: Waveform;
  /** What was last written; undefined when that is not known. */
  on: boolean | undefined;
  fails: boolean;
}

/** Switches many lines in time, in a thread that does nothing else: it looks, drives and says when to look again. */
export class SwitchingLoop {
  readonly #components: SwitchingLoopComponents;
  readonly #lines = new Map<number, Switched>();

  constructor(components: SwitchingLoopComponents) {
    this.#components = components;
  }

  /**
   * Begins or changes a signal, and has the line be as it says.
   *
   * @returns 0, or the number of the kernel's error; the line is tried again with each change of its signal
   */
  change(line: number, access: LineAccess, signal: LineSignal): number {
    const before = this.#lines.get(line);
    const nowMs = this.#components.nowMs();
    const waveform = changed(before?.waveform, signal, nowMs);
    const switched = { access, inverted: signal.inverted, waveform, on: undefined, fails: false };
    this.#lines.set(line, switched);
    return this.#drive(switched, phaseAt(waveform, nowMs).on);
  }

  halt(line: number): void {
    this.#lines.delete(line);
  }

  /** Drives the lines that are due. @returns when the next one is; infinite when none changes any more */
  step(): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [line, switched] of this.#lines) {
      const { on, changesAtMs } = phaseAt(switched.waveform, this.#components.nowMs());
      if (on !== switched.on) {
        const { fails } = switched;
        const errno = this.#drive(switched, on);
        if (errno !== 0 && !fails) this.#components.onFailure(line, errno);
      }
      if (changesAtMs !== null) nextMs = Math.min(nextMs, changesAtMs);
    }
    return nextMs;
  }

  #drive(switched: Switched, on: boolean): number {
    const errno = this.#components.drive(switched.access, on !== switched.inverted);
    switched.on = on;
    switched.fails = errno !== 0;
    return errno;
  }
}
