import {
  type Clock,
  type Logger,
  type Random,
  startAll,
  stopAll,
  systemRandom,
} from "@pi-controller/runtime";
import { type Board, MeshError } from "@pi-controller/schema";
import type { ExpanderBinder, ExpanderDriver } from "./expanders/expander-driver.ts";
import { withExpanders } from "./expanders/with-expanders.ts";
import { chooseDriver, type DriverChoice } from "./gpio/choose-driver.ts";
import type { PinSimulation } from "./gpio/simulated/simulated-hardware.ts";
import type { GuardConnection, GuardedDriverComponents } from "./guard/output-guard.ts";
import type { Header } from "./header/header.ts";
import { headerOf, headerOfChip } from "./header/header-of.ts";
import type { PinAdapters, PinHardware, PinHardwareOptions } from "./pin-hardware.ts";

export interface PinHardwareComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Jitters the attempts to reconnect to pigpiod. */
  readonly random?: Random;
  /** Opened and closed together with the drivers. */
  readonly guard?: GuardConnection | undefined;
  /** Without it, only I/O expanders whose drivers are already bound can be used. */
  readonly binder?: ExpanderBinder;
}

const NOT_STARTED = "This machine's pin hardware is not started";
/** Which header is simulated on a machine that has none itself. */
const SIMULATED_FAMILY = "pi-4";
/** A daemon on this machine answers at once. */
const PIGPIO_WITHIN_MS = 300;

/**
 * Creates the drivers for a board's header. A simulated board gets simulated drivers, a Pi 4 or older gets pigpio's if its daemon
 * answers, and every other board gets the kernel's. `start` loads their code, and native addons load on first use.
 */
export function openPinHardware(
  components: PinHardwareComponents,
  board: Board,
  options: PinHardwareOptions,
): PinHardware & {
  /** Set once a simulated header has started. */
  readonly simulation: PinSimulation | null;
} {
  return new LazyPinHardware(components, board, options);
}

class LazyPinHardware implements PinHardware {
  readonly header: Header;
  readonly uarts: readonly string[];
  readonly guard: GuardConnection | undefined;
  readonly #components: PinHardwareComponents & GuardedDriverComponents;
  readonly #board: Board;
  readonly #options: PinHardwareOptions;
  readonly #choice: DriverChoice;
  #adapters = absentHardware(NOT_STARTED);
  #simulation: PinSimulation | null = null;
  #problem: string | null = null;

  constructor(components: PinHardwareComponents, board: Board, options: PinHardwareOptions) {
    this.guard = components.guard;
    this.#components = { ...components, store: this.guard?.store, deadlines: this.guard?.deadlines };
    this.#board = board;
    this.#options = options;
    this.#choice = chooseDriver(board, options);
    this.header = headerFor(board, options, this.#choice);
    // A real board's UARTs do not occupy pins of a simulated header.
    this.uarts = this.#choice.kind !== "simulated" || board.simulated ? (board.uarts ?? []) : [];
  }

  get kind(): PinHardware["kind"] {
    return this.#adapters.kind;
  }

  get gpio(): PinHardware["gpio"] {
    return this.#adapters.gpio;
  }

  get pwm(): PinHardware["pwm"] {
    return this.#adapters.pwm;
  }

  get i2c(): PinHardware["i2c"] {
    return this.#adapters.i2c;
  }

  get spi(): PinHardware["spi"] {
    return this.#adapters.spi;
  }

  get problem(): string | null {
    return this.#problem ?? this.#adapters.problem?.() ?? null;
  }

  get simulation(): PinSimulation | null {
    return this.#simulation;
  }

  /** Can be called again to retry if no hardware was found. */
  async start(signal: AbortSignal): Promise<void> {
    const { logger } = this.#components;
    if (this.#adapters.kind !== "none") return;
    try {
      const opened = await this.#open(signal);
      await this.guard?.open((target) => opened.safeAction?.(target));
      await startAll([opened.gpio, opened.pwm, ...opened.services], signal);
      const loadDriver = () => this.#expanderDriver(opened);
      this.#adapters = {
        ...opened,
        gpio: withExpanders({ ...this.#components, header: opened.gpio, loadDriver }),
      };
      this.#problem = null;
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.#problem = error.message;
      this.#adapters = absentHardware(error.message);
      logger.info({ family: this.#board.family }, `GPIO is unavailable: ${error.message}`);
    }
  }

  async stop(): Promise<void> {
    const { gpio, pwm, i2c, spi, services } = this.#adapters;
    this.#adapters = absentHardware(NOT_STARTED);
    const buses = [
      { name: "spi", start: async () => {}, stop: () => spi.stop() },
      { name: "i2c", start: async () => {}, stop: () => i2c.stop() },
    ];
    // First, so that the guard keeps the requests that the drivers close.
    await this.guard?.close();
    // Software PWM stops before the lines that it switches are released.
    await stopAll([gpio, pwm, ...services, ...buses]);
  }

  async #open(signal: AbortSignal): Promise<PinAdapters> {
    const choice = this.#choice;
    switch (choice.kind) {
      case "none":
        throw new MeshError("FAILED_PRECONDITION", choice.problem);
      case "simulated": {
        const { simulatedHardware } = await import("./gpio/simulated/simulated-hardware.ts");
        const simulated = simulatedHardware(this.#components, {
          board: this.#board,
          header: this.header,
          file: this.#options.simulationFile,
        });
        this.#simulation = simulated.simulation;
        return simulated;
      }
      case "gpiod":
        return this.#openGpiod(
          choice.chip,
          "It needs a Pi 4 or older, and gpio-driver auto without gpio-chip",
        );
      case "pigpio":
      case "pigpio-or-gpiod": {
        const { pigpioHardware, pigpioHardwareIfThere } = await import("./pigpio/pigpio-hardware.ts");
        const withRandom = { random: systemRandom(), ...this.#components };
        const daemon = { board: this.#board, header: this.header, address: this.#options.pigpiodAddress };
        if (!("chip" in choice)) return pigpioHardware(withRandom, daemon);
        const pigpio = await pigpioHardwareIfThere(withRandom, daemon, PIGPIO_WITHIN_MS, signal);
        return pigpio ?? this.#openGpiod(choice.chip);
      }
    }
  }

  async #expanderDriver({ expanders, i2c }: PinAdapters): Promise<ExpanderDriver> {
    if (expanders !== undefined) return expanders;
    const { linuxExpanders } = await import("./expanders/linux-expanders.ts");
    return linuxExpanders(this.#components, { buses: i2c.buses() });
  }

  /** @param obstacle why pigpio's addon cannot be used, if that is known already */
  async #openGpiod(chip: string, obstacle?: string): Promise<PinAdapters> {
    const { DMA_DIRECTORY, dmaObstacle } = await import("./pigpio/dma-switcher.ts");
    const reason = obstacle ?? dmaObstacle();
    if (reason !== undefined) this.#components.logger.info({ reason }, "Software PWM cannot use DMA here");
    const dmaDirectory = reason === undefined ? DMA_DIRECTORY : undefined;
    const { gpiodHardware } = await import("./gpio/gpiod/gpiod-hardware.ts");
    return gpiodHardware(this.#components, { board: this.#board, header: this.header, chip, dmaDirectory });
  }
}

function headerFor(board: Board, { chip }: PinHardwareOptions, choice: DriverChoice): Header {
  const header = headerOf(board);
  if (header.places.length > 0) return header;
  if (choice.kind === "simulated") return headerOf({ family: SIMULATED_FAMILY, gpioChips: [] });
  const named = board.gpioChips.find(({ name, label }) => chip !== "" && (name === chip || label === chip));
  return named === undefined ? header : headerOfChip(named.lines);
}

/** Stub drivers for missing hardware. Each call fails with `problem`, except that release, end and stop succeed. */
function absentHardware(problem: string): PinAdapters {
  const refuse = async (): Promise<never> => {
    throw new MeshError("FAILED_PRECONDITION", problem);
  };
  const nothing = async () => {};
  const service = { start: nothing, stop: nothing };
  return {
    kind: "none",
    gpio: {
      ...service,
      name: "no-gpio",
      features: { pulls: false, openDrain: false, openSource: false, debounce: false, edges: false },
      configure: refuse,
      release: nothing,
      read: refuse,
      peek: refuse,
      write: refuse,
      observe: () => () => {},
    },
    pwm: { ...service, name: "no-pwm", outputs: () => [], set: refuse, end: nothing },
    i2c: { buses: () => [], scan: refuse, transact: refuse, stop: nothing },
    spi: { devices: () => [], transact: refuse, stop: nothing },
    services: [],
  };
}
