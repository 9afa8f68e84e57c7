import type { Clock, Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { PowerUpPulls } from "../../header/header.ts";
import type { Level } from "../../schemas/pin.ts";
import { setOrDelete, useUp } from "../../simulated/faults.ts";
import {
  allFeatures,
  type Edge,
  type GpioDriver,
  type GpioFeatures,
  idleInput,
  isAskedFor,
  type LineConfig,
  type LineLevel,
  noOutput,
  noSuchLine,
  notStarted,
  notTaken,
  swappedWhen,
  takenElsewhere,
} from "../gpio-driver.ts";
import { Debounce, EdgeQueue } from "./edges.ts";
import { Stimuli } from "./stimuli.ts";
import { type Pad, Wires } from "./wires.ts";

/** Controls the circuit outside a simulated header, for tests, scripts and demonstrations. Levels are electrical. */
export interface SimulatedPins {
  /** How many lines there are. */
  readonly lines: number;
  /** Drives a wire from outside, as through a resistor, so an output overrides it. Null releases it. */
  set(line: number, level: Level | null): void;
  level(line: number): Level;
  connect(line: number, other: number): void;
  disconnect(line: number, other: number): void;
  /** Makes each external change of this wire bounce for the duration; 0 turns that off. */
  bounce(line: number, durationMs: number): void;
  /** Drives the wire with a square wave; 0 stops it. */
  square(line: number, frequencyHz: number): void;
  /** Makes the line's next writes fail; 0 clears the fault. */
  failWrites(line: number, times: number): void;
  /** Shorts the wire to ground or 3.3 V, whatever else drives it; null removes the short. */
  stick(line: number, level: Level | null): void;
  /** Drops the line's next edges; 0 clears the fault. */
  loseEdges(line: number, times: number): void;
  /** Marks the line as held by another program; null frees it. */
  take(line: number, consumer: string | null): void;
}

export interface SimulatedGpioOptions {
  /** How many lines there are: GPIO0, GPIO1, ... */
  readonly lines: number;
  readonly powerUpPulls: PowerUpPulls;
}

interface Line {
  readonly config: LineConfig;
  readonly debounce: Debounce | null;
}

/** Creates a deterministic GPIO simulation. Its levels change only through the driver, `control` and the clock. */
export function simulatedGpio(
  { clock }: { readonly clock: Clock },
  options: SimulatedGpioOptions,
): GpioDriver & { readonly control: SimulatedPins } {
  return new SimulatedGpio(clock, options);
}

class SimulatedGpio implements GpioDriver {
  readonly name = "simulated-gpio";
  readonly features: GpioFeatures = allFeatures;
  readonly control: SimulatedPins;
  readonly #clock: Clock;
  readonly #lineCount: number;
  readonly #powerUpPulls: PowerUpPulls;
  readonly #wires: Wires;
  readonly #stimuli: Stimuli;
  readonly #configured = new Map<number, Line>();
  /** The other programs that hold lines. */
  readonly #consumers = new Map<number, string>();
  /** How many more writes fail, by line. */
  readonly #failing = new Map<number, number>();
  /** How many more edges get lost, by line. */
  readonly #losing = new Map<number, number>();
  readonly #edges = new EdgeQueue();
  readonly #listeners = new Set<(edges: readonly Edge[]) => void>();
  #isFlushQueued = false;
  #isStarted = false;
  /** Set while a stimulus changes a wire: the time at which that was due, which may be slightly in the past. */
  #movedAtMs: number | undefined;

  constructor(clock: Clock, { lines, powerUpPulls }: SimulatedGpioOptions) {
    this.#clock = clock;
    this.#lineCount = lines;
    this.#powerUpPulls = powerUpPulls;
    const pads = Array.from({ length: lines }, (_, line) => this.#padOf(line, idleInput));
    this.#wires = new Wires(pads, (line, level) => this.#onWireChanged(line, level));
    this.#stimuli = new Stimuli(clock, (line, level, atMs) => this.#driveExternally(line, level, atMs));
    this.control = this.#createControl();
  }

  async start(): Promise<void> {
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#stimuli.start();
  }

  async stop(): Promise<void> {
    this.#isStarted = false;
    this.#stimuli.stop();
    for (const line of [...this.#configured.keys()]) this.#unconfigure(line);
  }

  async configure(lines: ReadonlyMap<number, LineConfig>): Promise<void> {
    this.#checkAvailable([...lines.keys()]);
    for (const [line, config] of lines) this.#setUp(line, config);
  }

  async release(line: number, leave: "input" | "as-is"): Promise<void> {
    if (!this.#configured.has(line)) return;
    this.#unconfigure(line);
    if (leave === "input") this.#wires.setPad(line, this.#padOf(line, idleInput));
  }

  async read(lines: readonly number[]): Promise<readonly Level[]> {
    return lines.map((line) => {
      const { config, debounce } = this.#configuredLine(line);
      return swappedWhen(config.activeLow, debounce?.level ?? this.#wires.level(line));
    });
  }

  async peek(line: number): Promise<Level | null> {
    this.#checkAvailable([line]);
    return this.#configured.has(line) ? null : this.#wires.level(line);
  }

  async write(levels: readonly LineLevel[]): Promise<void> {
    for (const { line } of levels) {
      if (this.#configuredLine(line).config.direction !== "output") throw noOutput(line);
      if (this.#failing.size > 0 && useUp(this.#failing, line)) {
        throw new MeshError("UNAVAILABLE", `Could not write GPIO${line}: simulated hardware failure`);
      }
    }
    for (const { line, level } of levels)
      this.#wires.setPad(line, this.#padOf(line, this.#configuredLine(line).config, level));
  }

  observe(listener: (edges: readonly Edge[]) => void): Unsubscribe {
    const entry = (batch: readonly Edge[]) => listener(batch);
    this.#listeners.add(entry);
    return () => void this.#listeners.delete(entry);
  }

  #checkAvailable(lines: readonly number[]): void {
    if (!this.#isStarted) throw notStarted();
    for (const line of lines) {
      if (!(line >= 0 && line < this.#lineCount)) throw noSuchLine(line, this.#lineCount);
      const consumer = this.#consumers.get(line);
      if (consumer !== undefined && !this.#configured.has(line)) throw takenElsewhere(line, consumer);
    }
  }

  #setUp(line: number, config: LineConfig): void {
    // Before the pad changes: the resulting change must not count as an edge of the old configuration.
    this.#unconfigure(line);
    this.#wires.setPad(line, this.#padOf(line, config));
    const onLevel = (level: Level) => this.#addEdge(line, level, this.#clock.monotonic());
    const isDebounced = config.direction === "input" && config.debounceMs > 0;
    const debounce = isDebounced
      ? new Debounce(this.#clock, config.debounceMs, this.#wires.level(line), onLevel)
      : null;
    this.#configured.set(line, { config, debounce });
  }

  #unconfigure(line: number): void {
    this.#configured.get(line)?.debounce?.stop();
    this.#configured.delete(line);
    this.#edges.forget(line);
  }

  #padOf(line: number, config: LineConfig, level?: Level): Pad {
    if (config.direction === "input") {
      const pull = config.pull === "power-up" ? (this.#powerUpPulls.get(line) ?? "none") : config.pull;
      return { direction: "input", pull };
    }
    const { drive, activeLow } = config;
    return { direction: "output", drive, level: swappedWhen(activeLow, level ?? config.level) };
  }

  #configuredLine(line: number): Line {
    const found = this.#configured.get(line);
    if (found === undefined) throw this.#isStarted ? notTaken(line) : notStarted();
    return found;
  }

  #driveExternally(line: number, level: Level | null, atMs: number): void {
    this.#movedAtMs = atMs;
    this.#wires.setOutside(line, level);
    this.#movedAtMs = undefined;
  }

  #onWireChanged(line: number, level: Level): void {
    const found = this.#configured.get(line);
    if (found === undefined || found.config.direction === "output") return;
    if (found.debounce !== null) found.debounce.change(level);
    else if (found.config.edges !== "none")
      this.#addEdge(line, level, this.#movedAtMs ?? this.#clock.monotonic());
  }

  #addEdge(line: number, electrical: Level, atMs: number): void {
    const config = this.#configured.get(line)?.config;
    if (config?.direction !== "input") return;
    const level = swappedWhen(config.activeLow, electrical);
    if (!isAskedFor(config.edges, level)) return;
    if (useUp(this.#losing, line)) {
      this.#edges.lose(line);
      return;
    }
    this.#edges.add(line, level, atMs);
    if (this.#isFlushQueued) return;
    this.#isFlushQueued = true;
    queueMicrotask(() => this.#flush());
  }

  /** Runs asynchronously, because a real chip reports edges after whatever caused them. */
  #flush(): void {
    this.#isFlushQueued = false;
    const waiting = this.#edges.take();
    if (waiting.length === 0) return;
    for (const listener of [...this.#listeners]) listener(waiting);
  }

  #createControl(): SimulatedPins {
    return {
      lines: this.#lineCount,
      set: (line, level) => this.#stimuli.move(line, this.#wires.outside(line), level),
      level: (line) => this.#wires.level(line),
      connect: (line, other) => this.#wires.connect(line, other),
      disconnect: (line, other) => this.#wires.disconnect(line, other),
      bounce: (line, durationMs) => this.#stimuli.setBounce(line, durationMs),
      square: (line, frequencyHz) => this.#stimuli.setSquare(line, frequencyHz),
      failWrites: (line, times) => setOrDelete(this.#failing, line, times || null),
      stick: (line, level) => this.#wires.setStuck(line, level),
      loseEdges: (line, times) => setOrDelete(this.#losing, line, times || null),
      take: (line, consumer) => setOrDelete(this.#consumers, line, consumer),
    };
  }
}
