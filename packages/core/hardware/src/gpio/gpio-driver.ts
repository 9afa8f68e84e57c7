import type { Service, Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { lineName } from "../schemas/expander.ts";
import type { Edges, Level, Pull } from "../schemas/pin.ts";

/**
 * An input's pull resistor. `power-up` is the board's default, so that attached hardware behaves as it does during boot; if
 * that default is undocumented, the pull is left unchanged.
 */
export type LinePull = Pull | "power-up";

/** Configuration of one line. Levels are logical: `activeLow` inverts the physical level. */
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
      /** The initial output level. */
      readonly level: Level;
      /** The pull that takes over if the line stops being driven, as it does on some kernels when it is released. */
      readonly pull?: Pull;
    };

/** Configuration of an unused line. */
export const idleInput: Extract<LineConfig, { readonly direction: "input" }> = {
  direction: "input",
  pull: "power-up",
  activeLow: false,
  edges: "none",
  debounceMs: 0,
};

/** The level is logical, as in `LineConfig`. */
export interface LineLevel {
  readonly line: number;
  readonly level: Level;
}

/** An edge on an input that has edge detection enabled. */
export interface Edge extends LineLevel {
  /** When the kernel, daemon or simulator saw the edge, on the machine's monotonic clock. */
  readonly timestampNs: bigint;
  /** The number of edges on this line that were lost just before this one, because they were not read in time. */
  readonly lostBefore: number;
}

/** A failure of held lines that no call caused, or its end. */
export interface LineFault {
  readonly lines: readonly number[];
  /** Null once the lines are set up again. */
  readonly problem: MeshError | null;
}

/** Optional capabilities of an adapter. The contract suite skips the cases for those that it lacks. */
export interface GpioFeatures {
  readonly pulls: boolean;
  readonly openDrain: boolean;
  readonly openSource: boolean;
  readonly debounce: boolean;
  readonly edges: boolean;
}

export const allFeatures: GpioFeatures = {
  pulls: true,
  openDrain: true,
  openSource: true,
  debounce: true,
  edges: true,
};

/**
 * Port: the header's lines, by BCM number. Calls take effect in order, so the later of two writes wins. `start` finds the
 * chip, and throws MeshError FAILED_PRECONDITION with a remedy if it is missing or cannot be opened. `stop` releases all
 * lines.
 */
export interface GpioDriver extends Service {
  readonly features: GpioFeatures;
  /**
   * Requests lines for this process, or reconfigures those that it holds. It is atomic: on failure, newly requested lines
   * are released as inputs. `write` sets lines that were requested together at the same instant.
   *
   * @throws MeshError FAILED_PRECONDITION naming the process that holds a line, UNIMPLEMENTED if the adapter lacks a
   *   capability, OUT_OF_RANGE for an unknown line, UNAVAILABLE when the hardware fails
   */
  configure(lines: ReadonlyMap<number, LineConfig>): Promise<void>;
  /**
   * Releases a line, either as an input with its power-up pull, or unchanged as far as the kernel allows. Does nothing if it
   * is not held.
   */
  release(line: number, leave: "input" | "as-is"): Promise<void>;
  /** Releases the outputs that were inherited from the previous process and have not been configured since, except for `spared`. */
  dropInherited?(spared: readonly number[]): Promise<void>;
  /** Reads levels, in the order of `lines`. @throws MeshError FAILED_PRECONDITION for a line that is not held, UNAVAILABLE */
  read(lines: readonly number[]): Promise<readonly Level[]>;
  /**
   * Reads the physical level of a free line, and leaves its direction and pull alone. A Pi's kernel still takes it from a bus.
   *
   * @returns null if this process holds it, or if it is an output that reading could switch off
   * @throws MeshError as `configure`
   */
  peek(line: number): Promise<Level | null>;
  /** Drives outputs. @throws MeshError FAILED_PRECONDITION for a line that is not held as an output, UNAVAILABLE */
  write(levels: readonly LineLevel[]): Promise<void>;
  /** Subscribes to edges on all inputs with edge detection, in kernel order per line. Listeners must not throw. */
  observe(listener: (edges: readonly Edge[]) => void): Unsubscribe;
  /** Only lines on I/O expanders fail by themselves. */
  observeFaults?(listener: (fault: LineFault) => void): Unsubscribe;
}

export function opposite(level: Level): Level {
  return level === "low" ? "high" : "low";
}

/** Whether a transition to `level` matches the requested edges. */
export function isAskedFor(edges: Edges, level: Level): boolean {
  return edges === "both" || edges === (level === "high" ? "rising" : "falling");
}

/** Converts between physical and logical levels. */
export function swappedWhen(activeLow: boolean, level: Level): Level {
  return activeLow ? opposite(level) : level;
}

/** Errors that all adapters of `GpioDriver` share. */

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
  return new MeshError("FAILED_PRECONDITION", `${lineName(line)} is not set up by this process`);
}

export function noOutput(line: number): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `${lineName(line)} is set up as an input and cannot be written`,
  );
}

export function notStarted(): MeshError {
  return new MeshError("FAILED_PRECONDITION", "The GPIO driver is not started");
}

export function unsupported(what: string): MeshError {
  return new MeshError("UNIMPLEMENTED", `This GPIO driver does not support ${what}`);
}
