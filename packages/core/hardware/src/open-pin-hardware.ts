import {
  type Clock,
  type Logger,
  type Random,
  startAll,
  stopAll,
  systemRandom,
} from "@pi-controller/runtime";
import { type Board, MeshError } from "@pi-controller/schema";
import { chooseDriver, type DriverChoice } from "./gpio/choose-driver.ts";
import { type DescriptorStore, dropAll } from "./gpio/gpiod/systemd-store.ts";
import type { PinSimulation } from "./gpio/simulated/simulated-hardware.ts";
import type { Header } from "./header/header.ts";
import { headerOf, headerOfChip } from "./header/header-of.ts";
import type { PinAdapters, PinHardware, PinHardwareOptions } from "./pin-hardware.ts";

export interface PinHardwareComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** For the times at which a lost daemon is tried again. */
  readonly random?: Random;
  /** Keeps outputs at their levels while the peer restarts. */
  readonly store?: DescriptorStore | undefined;
}

const NOT_STARTED = "The pins of this machine are not started";
/** Which header is simulated on a machine that has none itself. */
const SIMULATED_FAMILY = "pi-4";
/** A daemon on this machine answers at once. */
const PIGPIO_WITHIN_MS = 300;

/**
 * What this board's header can do. Which adapters do it depends on the board: those of a simulated board are
 * simulated; a Pi up to the 4 has pigpio's where its daemon answers; otherwise they are the kernel's. Their code is
 * loaded by `start`, and native parts of it with their first use.
 */
export function openPinHardware(
  components: PinHardwareComponents,
  board: Board,
  options: PinHardwareOptions,
): PinHardware & {
  /** Set once a simulated header has started. */
  readonly simulation: PinSimulation | null;
} {
  const { logger, store } = components;
  const choice = chooseDriver(board, options);
  const header = headerFor(board, options, choice);
  let adapters = absentHardware(NOT_STARTED);
  let simulation: PinSimulation | null = null;
  let problem: string | null = null;

  async function open(signal: AbortSignal): Promise<PinAdapters> {
    switch (choice.kind) {
      case "none":
        throw new MeshError("FAILED_PRECONDITION", choice.problem);
      case "simulated": {
        const { simulatedHardware } = await import("./gpio/simulated/simulated-hardware.ts");
        const simulated = simulatedHardware(components, { board, header, file: options.simulationFile });
        simulation = simulated.simulation;
        return simulated;
      }
      case "gpiod":
        return openGpiod(choice.chip);
      case "pigpio":
      case "pigpio-or-gpiod": {
        const { pigpioHardware, pigpioHardwareIfThere } = await import("./pigpio/pigpio-hardware.ts");
        const withRandom = { random: systemRandom(), ...components };
        const daemon = { board, header, address: options.pigpiodAddress };
        if (!("chip" in choice)) return pigpioHardware(withRandom, daemon);
        const pigpio = await pigpioHardwareIfThere(withRandom, daemon, PIGPIO_WITHIN_MS, signal);
        return pigpio ?? openGpiod(choice.chip);
      }
    }
  }

  async function openGpiod(chip: string): Promise<PinAdapters> {
    const { gpiodHardware } = await import("./gpio/gpiod/gpiod-hardware.ts");
    return gpiodHardware(components, { board, header, chip });
  }

  return {
    header,
    // Those of a real board are none of a simulated header's business.
    uarts: choice.kind !== "simulated" || board.simulated ? (board.uarts ?? []) : [],
    get kind() {
      return adapters.kind;
    },
    get problem() {
      return problem ?? adapters.problem?.() ?? null;
    },
    get simulation() {
      return simulation;
    },
    get gpio() {
      return adapters.gpio;
    },
    get pwm() {
      return adapters.pwm;
    },
    get i2c() {
      return adapters.i2c;
    },
    get spi() {
      return adapters.spi;
    },

    /** Looks again when there was no hardware before. */
    async start(signal) {
      if (adapters.kind !== "none") return;
      try {
        const opened = await open(signal);
        // Left by a process that had another driver.
        if (opened.kind !== "gpiod" && store !== undefined) dropAll(store);
        await startAll([opened.gpio, opened.pwm, ...opened.services], signal);
        adapters = opened;
        problem = null;
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        problem = error.message;
        adapters = absentHardware(error.message);
        logger.info({ family: board.family }, `No GPIO: ${error.message}`);
      }
    },

    async stop() {
      const { gpio, pwm, i2c, spi, services } = adapters;
      adapters = absentHardware(NOT_STARTED);
      const buses = [
        { name: "spi", start: async () => {}, stop: () => spi.stop() },
        { name: "i2c", start: async () => {}, stop: () => i2c.stop() },
      ];
      // PWM by software ends before the lines that it switches are gone.
      await stopAll([gpio, pwm, ...services, ...buses]);
    },
  };
}

function headerFor(board: Board, { chip }: PinHardwareOptions, choice: DriverChoice): Header {
  const header = headerOf(board);
  if (header.places.length > 0) return header;
  if (choice.kind === "simulated") return headerOf({ family: SIMULATED_FAMILY, gpioChips: [] });
  const named = board.gpioChips.find(({ name, label }) => chip !== "" && (name === chip || label === chip));
  return named === undefined ? header : headerOfChip(named.lines);
}

/** Drivers of hardware that is not there: each call fails with the problem. Releasing, ending and stopping succeed. */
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
      write: refuse,
      observe: () => () => {},
    },
    pwm: { ...service, name: "no-pwm", outputs: () => [], set: refuse, end: nothing },
    i2c: { buses: () => [], scan: refuse, transact: refuse, stop: nothing },
    spi: { devices: () => [], transact: refuse, stop: nothing },
    services: [],
  };
}
