import { type Clock, Emitter, type Logger, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import {
  type Edge,
  type GpioDriver,
  type GpioFeatures,
  idleInput,
  type LineConfig,
  type LineLevel,
  type LinePull,
  noOutput,
  noSuchLine,
  notStarted,
  notTaken,
  swappedWhen,
  unsupported,
} from "../gpio/gpio-driver.ts";
import type { PowerUpPulls } from "../header/header.ts";
import type { Level } from "../schemas/pin.ts";
import { EdgeDetector } from "./edge-detector.ts";
import type { PigpioConnection, Request } from "./pigpio-connection.ts";
import { command, encodeCommand, type Report } from "./wire.ts";

export interface PigpioGpioComponents {
  readonly clock: Clock;
  /** Started and stopped by this driver. */
  readonly connection: PigpioConnection;
  readonly logger: Logger;
}

export interface PigpioGpioOptions {
  readonly powerUpPulls: PowerUpPulls;
}

/** The header has GPIO0 to 27; the daemon reports no more than 32. */
const LINES = 28;
/** pigpio.h, `PI_MAX_STEADY`: 300000 us. */
const MAX_DEBOUNCE_MS = 300;
/**
 * The daemon's glitch filter starts from the level in its next batch of samples, which comes every millisecond unless it is
 * busy. An edge before that would be missed.
 */
const FILTER_BEGINS_MS = 20;
const MAX_WAITING = 1_024;
const INPUT = 0;
const PULLS = { none: 0, down: 1, up: 2 } as const;

/**
 * Creates a GPIO driver that uses pigpiod. The daemon samples the lines, and so timestamps edges to a few microseconds. It has
 * no notion of ownership, so it does not report that another program uses a line.
 */
export function pigpioGpio(components: PigpioGpioComponents, options: PigpioGpioOptions): GpioDriver {
  return new PigpioGpio(components, options);
}

/** The commands that give a line this direction, and its level or pull. They also end any PWM signal (pigpio.c, `switchFunctionOff`). */
export function commandsFor(line: number, config: LineConfig): readonly Buffer[] {
  if (config.direction === "output")
    return [
      encodeCommand(command.WRITE, line, Number(swappedWhen(config.activeLow, config.level) === "high")),
    ];
  const pull = config.pull === "power-up" ? [] : [encodeCommand(command.PUD, line, PULLS[config.pull])];
  return [...pull, encodeCommand(command.MODES, line, INPUT)];
}

class PigpioGpio implements GpioDriver {
  readonly name = "pigpio-gpio";
  readonly features: GpioFeatures = {
    pulls: true,
    openDrain: false,
    openSource: false,
    debounce: true,
    edges: true,
  };
  readonly #clock: Clock;
  readonly #connection: PigpioConnection;
  readonly #powerUpPulls: PowerUpPulls;
  readonly #queue = deviceQueue(MAX_WAITING);
  readonly #configured = new Map<number, LineConfig>();
  readonly #edgeDetector = new EdgeDetector();
  readonly #listeners: Emitter<readonly Edge[]>;
  #isStarted = false;

  constructor({ clock, connection, logger }: PigpioGpioComponents, { powerUpPulls }: PigpioGpioOptions) {
    this.#clock = clock;
    this.#connection = connection;
    this.#powerUpPulls = powerUpPulls;
    this.#listeners = new Emitter((error) => logger.error({ error }, "An edge listener failed"));
    connection.addUser({
      restore: (request) => this.#restore(request),
      reports: (reports) => this.#onReports(reports),
    });
  }

  async start(signal: AbortSignal): Promise<void> {
    await this.#connection.start(signal);
    this.#isStarted = true;
  }

  /** Outputs keep their levels, because the daemon keeps running. */
  async stop(): Promise<void> {
    await this.#queue.run(async () => {
      this.#isStarted = false;
      this.#configured.clear();
      this.#edgeDetector.restart();
      await this.#connection.stop();
    });
  }

  async configure(lines: ReadonlyMap<number, LineConfig>): Promise<void> {
    await this.#queue.run(async () => {
      this.#requireStarted();
      for (const [line, config] of lines) checkConfig(line, config);
      const done: number[] = [];
      try {
        for (const [line, config] of lines) {
          done.push(line);
          await this.#setUp(line, config, this.#connection.request);
        }
        await this.#watch(this.#connection.request);
        if ([...lines.values()].some(isFiltered)) await sleep(this.#clock, FILTER_BEGINS_MS);
      } catch (error) {
        await this.#undo(done);
        throw error;
      }
      for (const [line, config] of lines) this.#configured.set(line, config);
    });
  }

  async release(line: number, leave: "input" | "as-is"): Promise<void> {
    await this.#queue.run(async () => {
      this.#requireStarted();
      // Even while the daemon is unreachable, so that the line is not restored when it returns.
      if (!this.#configured.delete(line)) return;
      const watched = this.#edgeDetector.mask();
      this.#edgeDetector.forget(line);
      if (leave === "input") await this.#setUp(line, idleInput, this.#connection.request);
      if (watched !== this.#edgeDetector.mask()) await this.#watch(this.#connection.request);
    });
  }

  async read(lines: readonly number[]): Promise<readonly Level[]> {
    return this.#queue.run(async () => {
      this.#requireStarted();
      const configs = lines.map((line) => this.#configOf(line));
      const bits = await this.#connection.request(command.BR1);
      return lines.map((line, index) =>
        swappedWhen(configs[index]?.activeLow ?? false, isHigh(bits, line) ? "high" : "low"),
      );
    });
  }

  async peek(line: number): Promise<Level | null> {
    return this.#queue.run(async () => {
      this.#requireStarted();
      if (this.#configured.has(line)) return null;
      return (await this.#connection.request(command.READ, line)) === 1 ? "high" : "low";
    });
  }

  async write(levels: readonly LineLevel[]): Promise<void> {
    await this.#queue.run(async () => {
      this.#requireStarted();
      const outputs = new Map<number, LineConfig & { readonly direction: "output" }>();
      for (const { line, level } of levels) {
        const config = this.#configOf(line);
        if (config.direction === "input") throw noOutput(line);
        outputs.set(line, { ...config, level });
      }
      const bits = (wanted: Level) =>
        [...outputs]
          .filter(([, { activeLow, level }]) => swappedWhen(activeLow, level) === wanted)
          .reduce((mask, [line]) => mask | (1 << line), 0);
      const [low, high] = [bits("low"), bits("high")];
      // Sent back to back, so that they take effect a few microseconds apart.
      await Promise.all([
        low === 0 ? undefined : this.#connection.request(command.BC1, low),
        high === 0 ? undefined : this.#connection.request(command.BS1, high),
      ]);
      for (const [line, config] of outputs) this.#configured.set(line, config);
    });
  }

  observe(listener: (edges: readonly Edge[]) => void): Unsubscribe {
    return this.#listeners.on(listener);
  }

  async #setUp(line: number, config: LineConfig, request: Request): Promise<void> {
    if (config.direction === "output") {
      this.#edgeDetector.forget(line);
      // So that the line does not float if another program makes it an input.
      await request(command.PUD, line, this.#pullOf(line, config.pull ?? "power-up"));
      // Sets the level before the direction: the pin does not glitch.
      await request(command.WRITE, line, swappedWhen(config.activeLow, config.level) === "high" ? 1 : 0);
      return;
    }
    await request(command.PUD, line, this.#pullOf(line, config.pull));
    await request(command.MODES, line, INPUT);
    await request(command.FG, line, Math.round(config.debounceMs * 1_000));
    if (config.edges === "none") {
      this.#edgeDetector.forget(line);
      return;
    }
    const sinceNs = this.#connection.timeOf(await request(command.TICK));
    const high = isHigh(await request(command.BR1), line);
    const { edges, activeLow } = config;
    this.#edgeDetector.watch(line, { edges, activeLow, sinceNs, high, lost: 0 });
  }

  #pullOf(line: number, pull: LinePull): number {
    return PULLS[pull === "power-up" ? (this.#powerUpPulls.get(line) ?? "none") : pull];
  }

  async #watch(request: Request): Promise<void> {
    await this.#connection.watch(this.#edgeDetector.mask(), request);
  }

  /** Restores the previous configuration of lines after a failed `configure`. */
  async #undo(lines: readonly number[]): Promise<void> {
    const { request } = this.#connection;
    await Promise.allSettled(
      lines.map((line) => this.#setUp(line, this.#configured.get(line) ?? idleInput, request)),
    );
    await Promise.allSettled([this.#watch(request)]);
  }

  /** Configures all lines again after a reconnect, with the levels that were written last. */
  async #restore(request: Request): Promise<void> {
    this.#edgeDetector.restart();
    for (const [line, config] of this.#configured) await this.#setUp(line, config, request);
    await this.#watch(request);
  }

  #onReports(reports: readonly Report[]): void {
    const timeOf = (tick: number) => this.#connection.timeOf(tick);
    const edges = reports.flatMap((report) => this.#edgeDetector.edgesOf(report, timeOf));
    if (edges.length > 0) this.#listeners.emit(edges);
  }

  #configOf(line: number): LineConfig {
    const config = this.#configured.get(line);
    if (config === undefined) throw notTaken(line);
    return config;
  }

  #requireStarted(): void {
    if (!this.#isStarted) throw notStarted();
  }
}

function checkConfig(line: number, config: LineConfig): void {
  if (line < 0 || line >= LINES) throw noSuchLine(line, LINES);
  if (config.direction === "output" && config.drive !== "push-pull") {
    throw unsupported(`${config.drive} outputs: pigpio has only push-pull`);
  }
  if (config.direction === "input" && config.debounceMs > MAX_DEBOUNCE_MS) {
    throw new MeshError("OUT_OF_RANGE", `pigpio supports a debounce time of at most ${MAX_DEBOUNCE_MS} ms`);
  }
}

function isFiltered(config: LineConfig): boolean {
  return config.direction === "input" && config.edges !== "none" && config.debounceMs > 0;
}

function isHigh(bits: number, line: number): boolean {
  return ((bits >>> line) & 1) === 1;
}
