import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Edges, Level, Pull } from "../schemas/pin.ts";

/**
 * What pulls an input. `power-up`: what does before anybody has set the pin up, so that whatever hangs on it is as it is
 * while the machine starts; where the board's documents do not say, the pull is left as it is.
 */
export type LinePull = Pull | "power-up";

/** How one line is set up. Levels are logical: `activeLow` swaps them at the line. */
export type LineConfig =
  | {
      readonly direction: "input";
      readonly pull: LinePull;
      readonly activeLow: boolean;
      readonly edges: Edges;
      readonly debounceMs: number;
    }
  | {
      readonly direction: "output";
      readonly activeLow: boolean;
      readonly drive: "push-pull" | "open-drain" | "open-source";
      /** What it drives from the first moment. */
      readonly level: Level;
    };

/** A line that nobody drives or reads. */
export const idleInput: LineConfig = {
  direction: "input",
  pull: "power-up",
  activeLow: false,
  edges: "none",
  debounceMs: 0,
};

/** Logical, as in `LineConfig`. */
export interface LineLevel {
  readonly line: number;
  readonly level: Level;
}

/** A change of an input that was asked to report it. */
export interface Edge extends LineLevel {
  /** When the kernel (or the daemon, or the simulation) saw it: ns of the machine's monotonic clock. */
  readonly timestampNs: bigint;
  /** Changes of this line that were lost just before this one, because nobody fetched them in time. */
  readonly lostBefore: number;
}

/** What adapters can do differently; cases of the contract that one cannot do are left out by this. */
export interface GpioFeatures {
  readonly pulls: boolean;
  readonly openDrain: boolean;
  readonly openSource: boolean;
  readonly debounce: boolean;
  readonly edges: boolean;
}

/** Of an adapter that can do all of it. */
export const allFeatures: GpioFeatures = {
  pulls: true,
  openDrain: true,
  openSource: true,
  debounce: true,
  edges: true,
};

/**
 * Port: the lines of the header, by BCM number. Calls take effect in the order in which they were made, so that of two
 * writes the one that was made later stands. `start` finds the chip, and throws MeshError FAILED_PRECONDITION that
 * says what to install or to change when there is none or it may not be opened; `stop` lets go of all lines.
 */
export interface GpioDriver extends Service {
  readonly features: GpioFeatures;
  /**
   * Takes lines for this process, or sets up anew those that it has; all of them or none: lines that were not taken
   * before are let go of as inputs then. Lines that are taken in one call are set together by `write`.
   *
   * @throws MeshError FAILED_PRECONDITION when another process has a line (it is named), UNIMPLEMENTED for what the
   *   adapter cannot do, OUT_OF_RANGE when there is no such line, UNAVAILABLE when the hardware fails
   */
  configure(lines: ReadonlyMap<number, LineConfig>): Promise<void>;
  /**
   * Lets go of a line, as an input with its pull of power-up, or as it is as far as the kernel leaves it so. Not taken: no
   * error.
   */
  release(line: number, leave: "input" | "as-is"): Promise<void>;
  /** Lets go of outputs that the process before this one has left as they were, and that nobody has set up since. */
  dropInherited?(): Promise<void>;
  /** Levels in the order asked for. @throws MeshError FAILED_PRECONDITION for a line that is not taken, UNAVAILABLE */
  read(lines: readonly number[]): Promise<readonly Level[]>;
  /** Drives outputs. @throws MeshError FAILED_PRECONDITION for a line that is no output of ours, UNAVAILABLE */
  write(levels: readonly LineLevel[]): Promise<void>;
  /** Edges of all inputs that report them, in the kernel's order for one line. Listeners must not throw. */
  observe(listener: (edges: readonly Edge[]) => void): Unsubscribe;
}

export function opposite(level: Level): Level {
  return level === "low" ? "high" : "low";
}

/** Whether a change to this level is one of the edges that were asked for. */
export function isAskedFor(edges: Edges, level: Level): boolean {
  return edges === "both" || edges === (level === "high" ? "rising" : "falling");
}

/** From what a wire has to what it means, and back. */
export function swappedWhen(activeLow: boolean, level: Level): Level {
  return activeLow ? opposite(level) : level;
}

/** What the adapters of `GpioDriver` say in the same words. */

export function noSuchLine(line: number, lines: number): MeshError {
  return new MeshError(
    "OUT_OF_RANGE",
    `GPIO${line} does not exist: the GPIO chip of this machine has GPIO0 to GPIO${lines - 1}`,
  );
}

export function takenElsewhere(line: number, consumer: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `GPIO${line} is in use by ${consumer === "" ? "another program" : consumer}`,
  );
}

export function notTaken(line: number): MeshError {
  return new MeshError("FAILED_PRECONDITION", `GPIO${line} is not set up by this process`);
}

export function noOutput(line: number): MeshError {
  return new MeshError("FAILED_PRECONDITION", `GPIO${line} is set up as an input and cannot be written`);
}

export function notStarted(): MeshError {
  return new MeshError("FAILED_PRECONDITION", "The GPIO driver is not started");
}

export function unsupported(what: string): MeshError {
  return new MeshError("UNIMPLEMENTED", `This GPIO driver does not support ${what}`);
}
