import { type Clock, Emitter, type Logger, sleep } from "@pi-controller/runtime";
import { type Level, MeshError } from "@pi-controller/schema";
import { deviceQueue } from "../device-queue.ts";
import {
  type Edge,
  type GpioDriver,
  idleInput,
  type LineConfig,
  type LinePull,
  noOutput,
  noSuchLine,
  notStarted,
  notTaken,
  swappedWhen,
  unsupported,
} from "../gpio/gpio-driver.ts";
import type { PowerUpPulls } from "../header/header.ts";
import { ChangesOfReports } from "./changes-of-reports.ts";
import type { PigpioConnection, Request } from "./pigpio-connection.ts";
import { command, type Report } from "./wire.ts";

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
 * The daemon's filter begins with the level that it finds when it looks at samples next, each millisecond unless it is
 * busy: a change before that would be taken for no change.
 */
const FILTER_BEGINS_MS = 20;
const MAX_WAITING = 1_024;
const INPUT = 0;
const PULLS = { none: 0, down: 1, up: 2 } as const;

/**
 * GPIO through pigpiod: changes are stamped to some microseconds, by sampling. It knows no owners of lines: that
 * another program uses one does not show.
 */
export function pigpioGpio(
  { clock, connection, logger }: PigpioGpioComponents,
  { powerUpPulls }: PigpioGpioOptions,
): GpioDriver {
  const queue = deviceQueue(MAX_WAITING);
  const configured = new Map<number, LineConfig>();
  const changes = new ChangesOfReports();
  let started = false;
  const listeners = new Emitter<readonly Edge[]>((error) =>
    logger.error({ error }, "A listener to edges failed"),
  );
  connection.addUser({ restore, reports: reported });

  async function setUp(line: number, config: LineConfig, request: Request): Promise<void> {
    if (config.direction === "output") {
      changes.forget(line);
      // Should another program make an input of it, it does not float.
      await request(command.PUD, line, pullOf(line, "power-up"));
      // Sets the level before the direction: the pin shows no other one in between.
      await request(command.WRITE, line, swappedWhen(config.activeLow, config.level) === "high" ? 1 : 0);
      return;
    }
    await request(command.MODES, line, INPUT);
    await request(command.PUD, line, pullOf(line, config.pull));
    await request(command.FG, line, Math.round(config.debounceMs * 1_000));
    if (config.edges === "none") {
      changes.forget(line);
      return;
    }
    const sinceNs = connection.timeOf(await request(command.TICK));
    const high = isHigh(await request(command.BR1), line);
    const { edges, activeLow } = config;
    changes.watch(line, { edges, activeLow, sinceNs, high, lost: 0 });
  }

  function pullOf(line: number, pull: LinePull): number {
    return PULLS[pull === "power-up" ? (powerUpPulls.get(line) ?? "none") : pull];
  }

  async function watch(request: Request): Promise<void> {
    await connection.watch(changes.mask(), request);
  }

  /** Lines of a set-up that failed are as they were before. */
  async function undo(lines: readonly number[]): Promise<void> {
    const { request } = connection;
    await Promise.allSettled(lines.map((line) => setUp(line, configured.get(line) ?? idleInput, request)));
    await Promise.allSettled([watch(request)]);
  }

  /** With the levels that were written last. */
  async function restore(request: Request): Promise<void> {
    changes.restart();
    for (const [line, config] of configured) await setUp(line, config, request);
    await watch(request);
  }

  function reported(reports: readonly Report[]): void {
    const timeOf = (tick: number) => connection.timeOf(tick);
    const edges = reports.flatMap((report) => changes.edgesOf(report, timeOf));
    if (edges.length > 0) listeners.emit(edges);
  }

  function taken(line: number): LineConfig {
    const config = configured.get(line);
    if (config === undefined) throw notTaken(line);
    return config;
  }

  function check(): void {
    if (!started) throw notStarted();
  }

  return {
    name: "pigpio-gpio",
    features: { pulls: true, openDrain: false, openSource: false, debounce: true, edges: true },
    async start(signal) {
      await connection.start(signal);
      started = true;
    },

    /** Outputs stay as they are: the daemon goes on without us. */
    async stop() {
      await queue.run(async () => {
        started = false;
        configured.clear();
        changes.restart();
        await connection.stop();
      });
    },

    async configure(lines) {
      await queue.run(async () => {
        check();
        for (const [line, config] of lines) checkConfig(line, config);
        const done: number[] = [];
        try {
          for (const [line, config] of lines) {
            done.push(line);
            await setUp(line, config, connection.request);
          }
          await watch(connection.request);
          if ([...lines.values()].some(isFiltered)) await sleep(clock, FILTER_BEGINS_MS);
        } catch (error) {
          await undo(done);
          throw error;
        }
        for (const [line, config] of lines) configured.set(line, config);
      });
    },

    async release(line, leave) {
      await queue.run(async () => {
        check();
        // Also when the daemon is away: it must not be set up again when that returns.
        if (!configured.delete(line)) return;
        const watched = changes.mask();
        changes.forget(line);
        if (leave === "input") await setUp(line, idleInput, connection.request);
        if (watched !== changes.mask()) await watch(connection.request);
      });
    },

    async read(lines) {
      return queue.run(async () => {
        check();
        const configs = lines.map((line) => taken(line));
        const bits = await connection.request(command.BR1);
        return lines.map((line, index) =>
          swappedWhen(configs[index]?.activeLow ?? false, isHigh(bits, line) ? "high" : "low"),
        );
      });
    },

    async write(levels) {
      await queue.run(async () => {
        check();
        const outputs = new Map<number, LineConfig & { readonly direction: "output" }>();
        for (const { line, level } of levels) {
          const config = taken(line);
          if (config.direction === "input") throw noOutput(line);
          outputs.set(line, { ...config, level });
        }
        const bits = (wanted: Level) =>
          [...outputs]
            .filter(([, { activeLow, level }]) => swappedWhen(activeLow, level) === wanted)
            .reduce((mask, [line]) => mask | (1 << line), 0);
        const [low, high] = [bits("low"), bits("high")];
        // One after the other without waiting in between: a few microseconds apart.
        await Promise.all([
          low === 0 ? undefined : connection.request(command.BC1, low),
          high === 0 ? undefined : connection.request(command.BS1, high),
        ]);
        for (const [line, config] of outputs) configured.set(line, config);
      });
    },

    observe: (listener) => listeners.on(listener),
  };
}

function checkConfig(line: number, config: LineConfig): void {
  if (line < 0 || line >= LINES) throw noSuchLine(line, LINES);
  if (config.direction === "output" && config.drive !== "push-pull") {
    throw unsupported(
      `${config.drive === "open-drain" ? "an open drain" : "an open source"}: pigpio has none`,
    );
  }
  if (config.direction === "input" && config.debounceMs > MAX_DEBOUNCE_MS) {
    throw new MeshError("OUT_OF_RANGE", `pigpio debounces for ${MAX_DEBOUNCE_MS} ms at most`);
  }
}

function isFiltered(config: LineConfig): boolean {
  return config.direction === "input" && config.edges !== "none" && config.debounceMs > 0;
}

function isHigh(bits: number, line: number): boolean {
  return ((bits >>> line) & 1) === 1;
}
