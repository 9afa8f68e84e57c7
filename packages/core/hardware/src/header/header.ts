import type { Board } from "@pi-controller/schema";
import type { HeaderPin, NodeGpio } from "../schemas/header.ts";

/** What a pin is for when a bus or PWM uses it. */
export type PinFunction = HeaderPin["functions"][number];

export type PowerUpPull = NonNullable<HeaderPin["powerUpPull"]>;

/** One of the 40 pins, without what uses it at the moment. `gpio` is its BCM number. */
export interface HeaderPlace extends Readonly<Omit<HeaderPin, "bus" | "functions" | "reservation">> {
  readonly functions: readonly PinFunction[];
  /** What pulls the pin at power-up, before anybody has set it up; null where no document of ours says. */
  readonly powerUpPull: PowerUpPull | null;
}

/** Which pins a bus of the header takes. */
export interface BusPins {
  /** As `i2c-1` or `spi-0`. */
  readonly bus: string;
  /** BCM numbers of pins that all devices of the bus use. */
  readonly shared: readonly number[];
  /** Of an SPI bus: the pin of each chip select, `0` first. */
  readonly chipSelects: readonly number[];
  /** What the name of its overlay ends with on boards with this chip, as `-pi5`; left out: nothing. */
  readonly overlaySuffix?: string;
}

export interface UartPins {
  /** As `uart-0`. */
  readonly uart: string;
  /** BCM numbers: where it sends and where it receives. */
  readonly pins: readonly number[];
}

export interface PwmPin {
  readonly gpio: number;
  /** As `pwm0`: pins with the same one share it. */
  readonly channel: string;
}

export interface Header {
  readonly places: readonly HeaderPlace[];
  /** Every bus that the header can carry; which ones are on, the board's device files say. */
  readonly buses: readonly BusPins[];
  /** Every UART that the header can carry; which ones are on, the board says. */
  readonly uarts: readonly UartPins[];
  readonly pwm: readonly PwmPin[];
  /** The totals are null where no document says; `boardMilliwatts` is 3.3 V times the current. `source` has title and section. */
  readonly limits: Readonly<NodeGpio["limits"]>;
  /** What people should know before they trust this, as that a module's header depends on its carrier. */
  readonly note?: string;
}

/** Those of a board's buses that are on its header: others serve displays, cameras and what is soldered on. */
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

/** BCM numbers of the lines that anybody may have. */
export function freeLines({ places }: Pick<Header, "places">): readonly number[] {
  return places.flatMap(({ gpio, reservedFor }) => (gpio === null || reservedFor !== null ? [] : [gpio]));
}

/** What pulls each line at power-up, by BCM number; without those of which nobody knows. */
export type PowerUpPulls = ReadonlyMap<number, PowerUpPull>;

export function powerUpPulls({ places }: Pick<Header, "places">): PowerUpPulls {
  return new Map(
    places.flatMap(({ gpio, powerUpPull }) =>
      gpio === null || powerUpPull === null ? [] : [[gpio, powerUpPull] as const],
    ),
  );
}
