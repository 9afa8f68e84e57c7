import type { Clock, Timer } from "@pi-controller/runtime";
import type { Level } from "../../schemas/pin.ts";
import type { Edge } from "../gpio-driver.ts";

/** A Linux line request buffers at most 1,024 edges (linux/gpio.h, event_buffer_size). */
const MAX_WAITING = 1_024;

/** Buffers edges until they are read. On overflow the oldest are dropped and counted, as in the kernel. */
export class EdgeQueue {
  #waiting: Edge[] = [];
  readonly #lost = new Map<number, number>();
  readonly #lastNs = new Map<number, bigint>();

  /** @param atMs monotonic time; the timestamps of a line's edges are forced to increase strictly */
  add(line: number, level: Level, atMs: number): void {
    const atNs = BigInt(Math.round(atMs * 1e6));
    const lastNs = this.#lastNs.get(line) ?? 0n;
    const timestampNs = atNs > lastNs ? atNs : lastNs + 1n;
    this.#lastNs.set(line, timestampNs);
    this.#waiting.push({ line, level, timestampNs, lostBefore: 0 });
    if (this.#waiting.length <= MAX_WAITING) return;
    const oldest = this.#waiting.shift();
    if (oldest !== undefined) this.lose(oldest.line);
  }

  /** Counts a dropped edge. */
  lose(line: number): void {
    this.#lost.set(line, (this.#lost.get(line) ?? 0) + 1);
  }

  /** @returns all pending edges, and clears the queue */
  take(): readonly Edge[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    if (this.#lost.size === 0) return waiting;
    return waiting.map((edge) => {
      const lostBefore = this.#lost.get(edge.line) ?? 0;
      this.#lost.delete(edge.line);
      return lostBefore === 0 ? edge : { ...edge, lostBefore };
    });
  }

  forget(line: number): void {
    this.#waiting = this.#waiting.filter((edge) => edge.line !== line);
    this.#lost.delete(line);
  }
}

/** Accepts a level only after it has been stable for some time, like the kernel's software debounce. */
export class Debounce {
  readonly #clock: Clock;
  readonly #durationMs: number;
  readonly #onLevel: (level: Level) => void;
  #level: Level;
  #timer: Timer | undefined;

  constructor(clock: Clock, durationMs: number, level: Level, onLevel: (level: Level) => void) {
    this.#clock = clock;
    this.#durationMs = durationMs;
    this.#level = level;
    this.#onLevel = onLevel;
  }

  get level(): Level {
    return this.#level;
  }

  change(level: Level): void {
    this.#timer?.cancel();
    if (level === this.#level) return;
    this.#timer = this.#clock.setTimer(() => {
      this.#level = level;
      this.#onLevel(level);
    }, this.#durationMs);
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
