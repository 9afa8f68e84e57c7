import type { Clock } from "@pi-controller/runtime";
import { type Level, MeshError } from "@pi-controller/schema";
import type { PowerUpPulls } from "../../header/header.ts";
import { setOrDelete, useUp } from "../../simulated/faults.ts";
import {
  allFeatures,
  type Edge,
  type GpioDriver,
  idleInput,
  isAskedFor,
  type LineConfig,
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

/** What a test, a script or a demonstration does at the far ends of a simulated header's wires. Levels are electrical. */
export interface SimulatedPins {
  /** How many lines there are. */
  readonly lines: number;
  /** Moves a wire from outside, as through a resistor: outputs win over it. Null lets go of it. */
  set(line: number, level: Level | null): void;
  level(line: number): Level;
  connect(line: number, other: number): void;
  disconnect(line: number, other: number): void;
  /** From now on each move of this wire from outside bounces for so long; 0: no more. */
  bounce(line: number, durationMs: number): void;
  /** Moves the wire up and down; 0 ends that. */
  square(line: number, frequencyHz: number): void;
  /** Lets the next writes of the line fail; 0: none any more. */
  failWrites(line: number, times: number): void;
  /** Shorts the wire to ground or 3.3 V, whatever else drives it; null: no more. */
  stick(line: number, level: Level | null): void;
  /** Lets the next edges of the line get lost; 0: none any more. */
  loseEdges(line: number, times: number): void;
  /** Lets another program have the line; null: no more. */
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

/** GPIO that is not there. It moves with the clock and by its control, and does nothing by chance. */
export function simulatedGpio(
  { clock }: { readonly clock: Clock },
  options: SimulatedGpioOptions,
): GpioDriver & { readonly control: SimulatedPins } {
  const { lines: lineCount, powerUpPulls } = options;
  const configured = new Map<number, Line>();
  const consumers = new Map<number, string>();
  const failing = new Map<number, number>();
  const losing = new Map<number, number>();
  const edges = new EdgeQueue();
  const listeners = new Set<(edges: readonly Edge[]) => void>();
  const pads = Array.from({ length: lineCount }, (_, line) => padOf(line, idleInput));
  const wires = new Wires(pads, moved);
  const stimuli = new Stimuli(clock, move);
  let flushing = false;
  let started = false;
  /** While a stimulus moves wires: when that fell due, which may be a moment ago. */
  let movedAtMs: number | undefined;

  function setUp(line: number, config: LineConfig): void {
    // Before the pad changes: what that moves is no edge of the line as it was before.
    letGo(line);
    wires.setPad(line, padOf(line, config));
    const onLevel = (level: Level) => addEdge(line, level, clock.monotonic());
    const isDebounced = config.direction === "input" && config.debounceMs > 0;
    const debounce = isDebounced ? new Debounce(clock, config.debounceMs, wires.level(line), onLevel) : null;
    configured.set(line, { config, debounce });
  }

  function letGo(line: number): void {
    configured.get(line)?.debounce?.stop();
    configured.delete(line);
    edges.forget(line);
  }

  function padOf(line: number, config: LineConfig, level?: Level): Pad {
    if (config.direction === "input") {
      const pull = config.pull === "power-up" ? (powerUpPulls.get(line) ?? "none") : config.pull;
      return { direction: "input", pull };
    }
    const { drive, activeLow } = config;
    return { direction: "output", drive, level: swappedWhen(activeLow, level ?? config.level) };
  }

  function taken(line: number): Line {
    const found = configured.get(line);
    if (found === undefined) throw started ? notTaken(line) : notStarted();
    return found;
  }

  /** Moves a wire from outside. */
  function move(line: number, level: Level | null, atMs: number): void {
    movedAtMs = atMs;
    wires.setOutside(line, level);
    movedAtMs = undefined;
  }

  function moved(line: number, level: Level): void {
    const found = configured.get(line);
    if (found === undefined || found.config.direction === "output") return;
    if (found.debounce !== null) found.debounce.change(level);
    else if (found.config.edges !== "none") addEdge(line, level, movedAtMs ?? clock.monotonic());
  }

  function addEdge(line: number, electrical: Level, atMs: number): void {
    const config = configured.get(line)?.config;
    if (config?.direction !== "input") return;
    const level = swappedWhen(config.activeLow, electrical);
    if (!isAskedFor(config.edges, level)) return;
    if (useUp(losing, line)) {
      edges.lose(line);
      return;
    }
    edges.add(line, level, atMs);
    if (flushing) return;
    flushing = true;
    queueMicrotask(flush);
  }

  /** Apart from what caused the edges, as edges of a real chip come. */
  function flush(): void {
    flushing = false;
    const waiting = edges.take();
    if (waiting.length === 0) return;
    for (const listener of [...listeners]) listener(waiting);
  }

  return {
    name: "simulated-gpio",
    features: allFeatures,
    control: {
      lines: lineCount,
      set: (line, level) => stimuli.move(line, wires.outside(line), level),
      level: (line) => wires.level(line),
      connect: (line, other) => wires.connect(line, other),
      disconnect: (line, other) => wires.disconnect(line, other),
      bounce: (line, durationMs) => stimuli.setBounce(line, durationMs),
      square: (line, frequencyHz) => stimuli.setSquare(line, frequencyHz),
      failWrites: (line, times) => setOrDelete(failing, line, times || null),
      stick: (line, level) => wires.setStuck(line, level),
      loseEdges: (line, times) => setOrDelete(losing, line, times || null),
      take: (line, consumer) => setOrDelete(consumers, line, consumer),
    },

    async start() {
      if (started) return;
      started = true;
      stimuli.start();
    },

    async stop() {
      started = false;
      stimuli.stop();
      for (const line of [...configured.keys()]) letGo(line);
    },

    async configure(lines) {
      if (!started) throw notStarted();
      for (const line of lines.keys()) {
        if (!(line >= 0 && line < lineCount)) throw noSuchLine(line, lineCount);
        const consumer = consumers.get(line);
        if (consumer !== undefined && !configured.has(line)) throw takenElsewhere(line, consumer);
      }
      for (const [line, config] of lines) setUp(line, config);
    },

    async release(line, leave) {
      if (!configured.has(line)) return;
      letGo(line);
      if (leave === "input") wires.setPad(line, padOf(line, idleInput));
    },

    async read(lines) {
      return lines.map((line) => {
        const { config, debounce } = taken(line);
        return swappedWhen(config.activeLow, debounce?.level ?? wires.level(line));
      });
    },

    async write(levels) {
      for (const { line } of levels) {
        if (taken(line).config.direction !== "output") throw noOutput(line);
        if (failing.size > 0 && useUp(failing, line)) {
          throw new MeshError("UNAVAILABLE", `GPIO${line} cannot be written: its simulated hardware fails`);
        }
      }
      for (const { line, level } of levels) wires.setPad(line, padOf(line, taken(line).config, level));
    },

    observe(listener) {
      const entry = (told: readonly Edge[]) => listener(told);
      listeners.add(entry);
      return () => void listeners.delete(entry);
    },
  };
}
