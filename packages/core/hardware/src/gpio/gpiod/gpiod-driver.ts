import { closeSync } from "node:fs";
import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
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
import { linesOfName } from "./kept-lines.ts";
import { LineRequest } from "./line-request.ts";
import type { LineAccess } from "./switching-loop.ts";
import type { DescriptorStore } from "./systemd-store.ts";
import { calls, decodeLineInfo, lineInfoOf } from "./uapi.ts";

export interface GpiodDriverComponents {
  readonly logger: Logger;
  /** Keeps outputs at their levels from one process to the next; without it the kernel decides. */
  readonly store?: DescriptorStore | undefined;
}

export interface GpiodDriverOptions {
  /** Label of the chip, as `pinctrl-rp1`, or its name, as `gpiochip0`. A line's number is its place on the chip. */
  readonly chip: string;
  /** The chips of this board; one that is not among them is looked for. */
  readonly chips: Board["gpioChips"];
  readonly powerUpPulls: PowerUpPulls;
}

/**
 * The kernel's GPIO character device, version 2, called without a library in between. Its native part is loaded by
 * the first line that is set up.
 */
export function gpiodDriver(
  components: GpiodDriverComponents,
  options: GpiodDriverOptions,
): GpioDriver & {
  /** Has a thread switch an output, until it is written or set up here again. @throws MeshError as `write` */
  lend(line: number): LineAccess;
} {
  return new GpiodDriver(components, options);
}

interface Watched {
  read(): readonly Edge[];
  close(): void;
}

class GpiodDriver implements GpioDriver {
  readonly name = "gpiod";
  /** A chip that lacks one of these has it from the kernel, or refuses the line with UNIMPLEMENTED. */
  readonly features = allFeatures;
  readonly #logger: Logger;
  readonly #options: GpiodDriverOptions;
  readonly #requests = new Map<number, LineRequest>();
  readonly #watched = new Map<LineRequest, Watched>();
  readonly #store: DescriptorStore | undefined;
  readonly #inherited = new Set<number>();
  readonly #edges: Emitter<readonly Edge[]>;
  #kernel: GpioKernel | undefined;
  #chip: number | undefined;
  #lineCount: number | undefined;

  constructor({ logger, store }: GpiodDriverComponents, options: GpiodDriverOptions) {
    this.#logger = logger;
    this.#store = store;
    this.#options = options;
    this.#edges = new Emitter((error) => logger.error({ error }, "A listener to edges failed"));
  }

  async start(): Promise<void> {
    this.#chip ??= openChip(this.#options.chip, this.#options.chips, () => this.#native());
    for (const { name, descriptor } of this.#store?.take() ?? []) this.#inherit(name, descriptor);
  }

  /** Outputs that are still taken go on for the process after this one, where there is a store. */
  async stop(): Promise<void> {
    for (const request of new Set(this.#requests.values())) {
      const { name } = request;
      if (name !== undefined) this.#store?.keep(name, request.descriptor);
      this.#close(request);
    }
    this.#inherited.clear();
    if (this.#chip !== undefined) closeSync(this.#chip);
    this.#chip = undefined;
    this.#lineCount = undefined;
  }

  async configure(lines: ReadonlyMap<number, LineConfig>): Promise<void> {
    const chip = this.#chip;
    if (chip === undefined) throw notStarted();
    const kernel = this.#native();
    for (const line of lines.keys()) this.#inherited.delete(line);
    const fresh = [...lines].filter(([line]) => !this.#requests.has(line));
    for (const [line] of fresh) this.#checkFree(kernel, chip, line);
    const undo: (() => void)[] = [];
    try {
      // Inputs by themselves, so that each can be given back alone; outputs in one request, to be set at once. They
      // come last: nothing is driven until all else went well.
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
    for (const line of lines.keys()) this.#watchIfNeeded(kernel, this.#request(line));
  }

  async release(line: number, leave: "input" | "as-is"): Promise<void> {
    const request = this.#requests.get(line);
    if (request?.config(line) === undefined) return;
    try {
      request.release(line, leave);
    } finally {
      if (request.isFree) this.#close(request);
    }
  }

  async dropInherited(): Promise<void> {
    for (const line of this.#inherited) await this.release(line, "input");
    this.#inherited.clear();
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

  observe(listener: (edges: readonly Edge[]) => void): Unsubscribe {
    return this.#edges.on(listener);
  }

  /** Goes on with lines that the process before this one has left; nobody has set them up here yet. */
  #inherit(name: string, descriptor: number): void {
    const kernel = this.#native();
    const lines = linesOfName(name);
    if (lines === undefined) {
      kernel.close(descriptor);
      return;
    }
    const configs = new Map(lines.map(([line, output]) => [line, output ?? idleInput]));
    const request = new LineRequest(this.#parts(kernel), { descriptor }, configs);
    for (const [line, output] of lines) {
      this.#requests.set(line, request);
      if (output === null) request.forget(line);
      else this.#inherited.add(line);
    }
  }

  #parts(kernel: GpioKernel) {
    return { kernel, pulls: this.#options.powerUpPulls };
  }

  #native(): GpioKernel {
    this.#kernel ??= loadGpioKernel();
    return this.#kernel;
  }

  /** Before any line is taken: taking one and giving it back would move its wire. */
  #checkFree(kernel: GpioKernel, chip: number, line: number): void {
    this.#lineCount ??= chipInfo(kernel, chip).lines;
    if (!(line >= 0 && line < this.#lineCount)) throw noSuchLine(line, this.#lineCount);
    const info = lineInfoOf(line);
    const errno = kernel.call(chip, calls.lineInfo, info);
    if (errno !== 0) throw gpiodError(errno, `look at GPIO${line}`);
    const { used, consumer } = decodeLineInfo(info);
    if (used) throw takenElsewhere(line, consumer);
  }

  #undo(steps: readonly (() => void)[]): void {
    for (const step of steps.toReversed()) {
      try {
        step();
      } catch (error) {
        this.#logger.warn({ error }, "A line cannot be set up as it was before");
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

  /** Takes what waits from the kernel, and tells it. */
  #fetch(request: LineRequest): void {
    const watched = this.#watched.get(request);
    if (watched === undefined) return;
    try {
      const edges = watched.read().filter(({ line, level }) => wants(request.config(line), level));
      if (edges.length > 0) this.#edges.emit(edges);
    } catch (error) {
      // The chip has gone: it would be readable for ever.
      this.#logger.warn({ error, lines: request.lines }, "Edges can no longer be read");
      this.#unwatch(request);
    }
  }

  #unwatch(request: LineRequest): void {
    this.#watched.get(request)?.close();
    this.#watched.delete(request);
  }

  /** The kernel frees lines as they are: pulled as they were set up last, and on a Pi driven on, too. */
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

/** An edge may have waited from before its line was set up anew. */
function wants(config: LineConfig | undefined, level: Level): boolean {
  return config?.direction === "input" && isAskedFor(config.edges, level);
}
