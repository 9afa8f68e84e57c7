import { closeSync } from "node:fs";
import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import type { DescriptorStore, GuardedDriverComponents } from "../../guard/output-guard.ts";
import { configureLines } from "../../guard/safe-actions.ts";
import type { PowerUpPulls } from "../../header/header.ts";
import type { Level } from "../../schemas/pin.ts";
import {
  allFeatures,
  type Edge,
  type GpioDriver,
  idleInput,
  isAskedFor,
  type LineConfig,
  type LineLevel,
  noOutput,
  noSuchLine,
  notStarted,
  notTaken,
  takenElsewhere,
} from "../gpio-driver.ts";
import { edgeReader } from "./edge-reader.ts";
import { chipInfo, type GpioKernel, gpiodError, loadGpioKernel, openChip } from "./gpio-kernel.ts";
import { LineRequest } from "./line-request.ts";
import { lineState, linesConfig } from "./lines-config.ts";
import type { LineAccess } from "./switching-loop.ts";
import { calls, decodeLineInfo, encodeConfig, lineInfoOf } from "./uapi.ts";

/** The guard knows a request by its lines, which the kernel does not reveal, as in `gpio:17.27`. */
const NAME_PREFIX = "gpio:";

export interface GpiodDriverComponents extends GuardedDriverComponents {
  readonly logger: Logger;
  /** Throws for a line that must not become an output at the moment. */
  readonly checkLine?: ((line: number) => void) | undefined;
}

export interface GpiodDriverOptions {
  /** A chip label such as `pinctrl-rp1`, or a name such as `gpiochip0`. Line numbers are offsets on this chip. */
  readonly chip: string;
  /** The board's known chips. Any other chip is found by scanning the devices. */
  readonly chips: Board["gpioChips"];
  readonly powerUpPulls: PowerUpPulls;
}

/**
 * Driver that uses the kernel's GPIO character device (ABI v2) directly. The native addon is loaded when the first line
 * is configured.
 */
export function gpiodDriver(
  components: GpiodDriverComponents,
  options: GpiodDriverOptions,
): GpioDriver & {
  /** Lends an output to a thread until it is next written or configured here. @throws MeshError as `write` */
  lend(line: number): LineAccess;
  /** Reconfigures a held line at once, without `checkLine`. @throws MeshError as `configure` */
  force(line: number, config: LineConfig): void;
  /** The calls with which the guard configures a line. One that is not requested yet is assumed to be requested alone. */
  guardCalls(line: number, config: LineConfig): string;
} {
  return new GpiodDriver(components, options);
}

interface Watched {
  read(): readonly Edge[];
  close(): void;
}

class GpiodDriver implements GpioDriver {
  readonly name = "gpiod";
  /** If the chip lacks a feature, the kernel emulates it or the request fails with UNIMPLEMENTED. */
  readonly features = allFeatures;
  readonly #logger: Logger;
  readonly #checkLine: GpiodDriverComponents["checkLine"];
  readonly #options: GpiodDriverOptions;
  readonly #requests = new Map<number, LineRequest>();
  readonly #watched = new Map<LineRequest, Watched>();
  readonly #store: DescriptorStore | undefined;
  readonly #inherited = new Set<number>();
  readonly #edges: Emitter<readonly Edge[]>;
  #kernel: GpioKernel | undefined;
  #chip: number | undefined;
  #lineCount: number | undefined;

  constructor({ checkLine, logger, store }: GpiodDriverComponents, options: GpiodDriverOptions) {
    this.#logger = logger;
    this.#checkLine = checkLine;
    this.#store = store;
    this.#options = options;
    this.#edges = new Emitter((error) => logger.error({ error }, "An edge listener failed"));
  }

  async start(): Promise<void> {
    this.#chip ??= openChip(this.#options.chip, this.#options.chips, () => this.#native());
    for (const [name, descriptor] of this.#store?.take(NAME_PREFIX) ?? []) this.#inherit(name, descriptor);
  }

  /** The guard's copies of the requests stay open, for the next process. */
  async stop(): Promise<void> {
    for (const request of new Set(this.#requests.values())) this.#close(request);
    this.#inherited.clear();
    if (this.#chip !== undefined) closeSync(this.#chip);
    this.#chip = undefined;
    this.#lineCount = undefined;
  }

  async configure(lines: ReadonlyMap<number, LineConfig>): Promise<void> {
    const chip = this.#chip;
    if (chip === undefined) throw notStarted();
    const kernel = this.#native();
    for (const [line, { direction }] of lines) if (direction === "output") this.#checkLine?.(line);
    for (const line of lines.keys()) this.#inherited.delete(line);
    const fresh = [...lines].filter(([line]) => !this.#requests.has(line));
    for (const [line] of fresh) this.#checkFree(kernel, chip, line);
    const undo: (() => void)[] = [];
    try {
      // Each input gets its own request so that it can be released separately. Outputs share one request so that they
      // can be set atomically, and come last so that nothing is driven until the inputs have succeeded.
      const inputs = fresh.filter(([, { direction }]) => direction === "input");
      const outputs = fresh.filter(([, { direction }]) => direction === "output");
      for (const part of [...inputs.map((input) => [input]), outputs]) {
        if (part.length === 0) continue;
        const request = new LineRequest(this.#parts(kernel), { chip }, new Map(part));
        undo.push(() => this.#abandon(request));
        for (const line of request.lines) this.#requests.set(line, request);
      }
      const known = [...lines].filter(([line]) => !fresh.some(([other]) => other === line));
      for (const [request, changes] of Map.groupBy(known, ([line]) => this.#request(line))) {
        this.#fetch(request);
        undo.push(request.reconfigure(new Map(changes)));
      }
    } catch (error) {
      this.#undo(undo);
      throw error;
    }
    for (const [line, { direction }] of lines) {
      const request = this.#request(line);
      this.#watchIfNeeded(kernel, request);
      if (direction === "output") this.#store?.keep(nameOf(request.lines), request.descriptor);
    }
  }

  async release(line: number, leave: "input" | "as-is"): Promise<void> {
    const request = this.#requests.get(line);
    if (request === undefined) return;
    if (!this.#inherited.delete(line) && request.config(line) === undefined) return;
    try {
      request.release(line, leave);
    } finally {
      await this.#closeIfUnused(request);
    }
  }

  async dropInherited(spared: readonly number[]): Promise<void> {
    for (const line of this.#inherited) if (!spared.includes(line)) await this.release(line, "input");
  }

  async read(lines: readonly number[]): Promise<readonly Level[]> {
    const levels = new Map<number, Level>();
    for (const line of lines) this.#taken(line);
    for (const [request, ofRequest] of Map.groupBy(lines, (line) => this.#request(line))) {
      request.get(ofRequest).forEach((level, index) => {
        levels.set(ofRequest[index] ?? -1, level);
      });
    }
    return lines.map((line) => levels.get(line) ?? "low");
  }

  async peek(line: number): Promise<Level | null> {
    const chip = this.#chip;
    if (chip === undefined) throw notStarted();
    if (this.#requests.has(line)) return null;
    const kernel = this.#native();
    // Some kernels make an output an input when it is freed.
    if (this.#checkFree(kernel, chip, line).isOutput) return null;
    const take = () => new LineRequest(this.#parts(kernel), { chip }, new Map([[line, undefined]]));
    // On a Pi 5, a pin's input is switched off until it has been set up or freed once.
    take().close();
    const request = take();
    try {
      return request.get([line])[0] ?? null;
    } finally {
      request.close();
    }
  }

  async write(levels: readonly LineLevel[]): Promise<void> {
    for (const { line } of levels) {
      if (this.#taken(line).direction !== "output") throw noOutput(line);
    }
    const [only] = levels;
    if (levels.length === 1 && only !== undefined) {
      this.#request(only.line).set(levels);
      return;
    }
    for (const [request, ofRequest] of Map.groupBy(levels, ({ line }) => this.#request(line))) {
      request.set(ofRequest);
    }
  }

  lend(line: number): LineAccess {
    if (this.#taken(line).direction !== "output") throw noOutput(line);
    return this.#request(line).lend(line);
  }

  force(line: number, config: LineConfig): void {
    this.#request(line).reconfigure(new Map([[line, config]]));
  }

  guardCalls(line: number, config: LineConfig): string {
    const lines = this.#requests.get(line)?.lines ?? [line];
    const pull = this.#options.powerUpPulls.get(line);
    const states = lines.map((each) => lineState(each === line ? config : undefined, pull));
    return configureLines(nameOf(lines), encodeConfig(linesConfig(states)));
  }

  observe(listener: (edges: readonly Edge[]) => void): Unsubscribe {
    return this.#edges.on(listener);
  }

  /** Adopts lines left by the previous process, which this process has not configured yet. */
  #inherit(name: string, descriptor: number): void {
    const lines = name.slice(NAME_PREFIX.length).split(".").map(Number);
    const configs = new Map(lines.map((line) => [line, undefined]));
    const request = new LineRequest(this.#parts(this.#native()), { descriptor }, configs);
    for (const line of lines) {
      this.#requests.set(line, request);
      this.#inherited.add(line);
    }
  }

  /** The lines are busy until the guard has closed its copy, so the request stays available for reuse until then. */
  async #closeIfUnused(request: LineRequest): Promise<void> {
    const isUnused = () =>
      request.isFree &&
      request.lines.every((line) => this.#requests.get(line) === request && !this.#inherited.has(line));
    if (this.#store !== undefined && isUnused()) await this.#store.drop(nameOf(request.lines));
    if (isUnused()) this.#close(request);
  }

  #parts(kernel: GpioKernel) {
    return { kernel, pulls: this.#options.powerUpPulls };
  }

  #native(): GpioKernel {
    this.#kernel ??= loadGpioKernel();
    return this.#kernel;
  }

  /** Must run before any line is requested, because requesting and releasing a line would glitch it. */
  #checkFree(kernel: GpioKernel, chip: number, line: number): { readonly isOutput: boolean } {
    this.#lineCount ??= chipInfo(kernel, chip).lines;
    if (!(line >= 0 && line < this.#lineCount)) throw noSuchLine(line, this.#lineCount);
    const info = lineInfoOf(line);
    const errno = kernel.call(chip, calls.lineInfo, info);
    if (errno !== 0) throw gpiodError(errno, `query GPIO${line}`);
    const { used, consumer, isOutput } = decodeLineInfo(info);
    if (used) throw takenElsewhere(line, consumer);
    return { isOutput };
  }

  #undo(steps: readonly (() => void)[]): void {
    for (const step of steps.toReversed()) {
      try {
        step();
      } catch (error) {
        this.#logger.warn({ error }, "Failed to restore a line's previous configuration");
      }
    }
  }

  #taken(line: number): LineConfig {
    const config = this.#requests.get(line)?.config(line);
    if (config === undefined) throw this.#chip === undefined ? notStarted() : notTaken(line);
    return config;
  }

  #request(line: number): LineRequest {
    const request = this.#requests.get(line);
    if (request === undefined) throw notTaken(line);
    return request;
  }

  #watchIfNeeded(kernel: GpioKernel, request: LineRequest): void {
    if (!request.reportsEdges || this.#watched.has(request)) return;
    const watch = kernel.watch(request.descriptor, () => this.#fetch(request));
    this.#watched.set(request, { read: edgeReader(request.descriptor), close: () => watch.close() });
  }

  /** Drains pending edges from the kernel and emits them. */
  #fetch(request: LineRequest): void {
    const watched = this.#watched.get(request);
    if (watched === undefined) return;
    try {
      const edges = watched.read().filter(({ line, level }) => wants(request.config(line), level));
      if (edges.length > 0) this.#edges.emit(edges);
    } catch (error) {
      // The chip was removed, and its descriptor would stay readable forever.
      this.#logger.warn({ error, lines: request.lines }, "Failed to read edge events");
      this.#unwatch(request);
    }
  }

  #unwatch(request: LineRequest): void {
    this.#watched.get(request)?.close();
    this.#watched.delete(request);
  }

  /** Resets the lines first, because the kernel frees them with their last pull, and on a Pi still driven. */
  #abandon(request: LineRequest): void {
    try {
      request.reconfigure(new Map(request.lines.map((line) => [line, idleInput])));
    } finally {
      this.#close(request);
    }
  }

  #close(request: LineRequest): void {
    this.#unwatch(request);
    for (const line of request.lines) this.#requests.delete(line);
    request.close();
  }
}

function nameOf(lines: readonly number[]): string {
  return NAME_PREFIX + lines.join(".");
}

/** A queued edge may predate the line's current configuration. */
function wants(config: LineConfig | undefined, level: Level): boolean {
  return config?.direction === "input" && isAskedFor(config.edges, level);
}
