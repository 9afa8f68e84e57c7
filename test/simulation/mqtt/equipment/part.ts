import type { Clock, Random } from "@pi-controller/runtime";

/** `stop` lets a program save and say goodbye. After `kill`, its kernel still closes its connections. */
export type Ending = "stop" | "kill" | "power-off";

/** Anything in the home that can restart. Calls of `start` and `end` alternate. */
export interface Part {
  readonly name: string;
  start(): void;
  end(how: Ending): void;
}

export interface Surroundings {
  readonly clock: Clock;
  readonly random: Random;
  /** Adds a line to the trace. */
  log(text: string): void;
}

/** Calls `act` at a fixed interval, until the run ends. */
export function repeat(clock: Clock, intervalMs: number, act: () => void): void {
  clock.setTimer(() => {
    repeat(clock, intervalMs, act);
    act();
  }, intervalMs);
}
