import type { Board } from "@pi-controller/schema";
import type { HeaderPin, NodeGpio } from "../schemas/header.ts";

/** A pin's alternate function, such as a bus signal or PWM. */
export type PinFunction = HeaderPin["functions"][number];

export type PowerUpPull = NonNullable<HeaderPin["powerUpPull"]>;

/** Static description of one of the 40 pins, without its current use. `gpio` is the BCM number. */
export interface HeaderPlace extends Readonly<Omit<HeaderPin, "bus" | "functions" | "reservation">> {
  readonly functions: readonly PinFunction[];
  /** The pull at power-up; null if undocumented. */
  readonly powerUpPull: PowerUpPull | null;
}

/** The header pins that a bus uses. */
export interface BusPins {
  /** Such as `i2c-1` or `spi-0`. */
  readonly bus: string;
  /** BCM numbers of pins that all devices of the bus use. */
  readonly shared: readonly number[];
  /** For SPI buses: the pin of each chip select, starting with `0`. */
  readonly chipSelects: readonly number[];
  /** Suffix of the bus's overlay name on boards with this chip, such as `-pi5`. */
  readonly overlaySuffix?: string;
}

export interface UartPins {
  /** Such as `uart-0`. */
  readonly uart: string;
  /** BCM numbers of the TX and RX pins. */
  readonly pins: readonly number[];
}

export interface PwmPin {
  readonly gpio: number;
  /** Such as `pwm0`. Several pins can share a channel. */
  readonly channel: string;
}

export interface Header {
  readonly places: readonly HeaderPlace[];
  /** Every bus that the header supports. The board's device files show which are enabled. */
  readonly buses: readonly BusPins[];
  /** Every UART that the header supports. The board reports which are enabled. */
  readonly uarts: readonly UartPins[];
  readonly pwm: readonly PwmPin[];
  /**
   * Totals are null if undocumented. `boardMilliwatts` is 3.3 V times the current. `source` gives title and section.
   */
  readonly limits: Readonly<NodeGpio["limits"]>;
  /** A caveat for users, for example that a compute module's header depends on its carrier. */
  readonly note?: string;
}

/** The board's buses that are on the header. The others serve displays, cameras and on-board devices. */
export function headerBuses(
  { i2cBuses, spiDevices }: Pick<Board, "i2cBuses" | "spiDevices">,
  { buses }: Pick<Header, "buses">,
): { readonly i2cBuses: readonly number[]; readonly spiDevices: readonly string[] } {
  const onHeader = (bus: string) => buses.some((candidate) => candidate.bus === bus);
  return {
    i2cBuses: i2cBuses.filter((bus) => onHeader(`i2c-${bus}`)),
    spiDevices: spiDevices.filter((device) => onHeader(`spi-${device.split(".")[0]}`)),
  };
}

/** BCM numbers of the lines available for general use. */
export function freeLines({ places }: Pick<Header, "places">): readonly number[] {
  return places.flatMap(({ gpio, reservedFor }) => (gpio === null || reservedFor !== null ? [] : [gpio]));
}

/** Power-up pull by BCM number. Lines with an unknown pull are omitted. */
export type PowerUpPulls = ReadonlyMap<number, PowerUpPull>;

export function powerUpPulls({ places }: Pick<Header, "places">): PowerUpPulls {
  return new Map(
    places.flatMap(({ gpio, powerUpPull }) =>
      gpio === null || powerUpPull === null ? [] : [[gpio, powerUpPull] as const],
    ),
  );
}
