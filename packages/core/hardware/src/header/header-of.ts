import type { Board } from "@pi-controller/schema";
import { bcm2711, bcm2835, type HeaderChip, rp1 } from "./chips.ts";
import type { Header, HeaderPlace } from "./header.ts";

/**
 * Header positions 1 to 40; numbers are BCM GPIO numbers. Source: Raspberry Pi documentation, "GPIO and the 40-pin
 * header". The layout is the same on every board since the B+.
 */
const layout = [
  ...["3v3", "5v", 2, "5v", 3, "ground", 4, 14, "ground", 15],
  ...[17, 18, 27, "ground", 22, 23, "3v3", 24, 10, "ground"],
  ...[9, 25, 11, 8, "ground", 7, 0, 1, 5, "ground"],
  ...[6, 12, 13, "ground", 19, 16, 26, 20, "ground", 21],
] as (number | "3v3" | "5v" | "ground")[];

/** Source: Raspberry Pi HAT specification, "ID EEPROM": nothing else may be on these two pins. */
const reserved = new Map([0, 1].map((gpio) => [gpio, "the ID EEPROM of HATs (I2C0)"]));

/**
 * On-board wiring, for boards with their own header; a compute module leaves this to its carrier. Source: Raspberry Pi
 * documentation, "GPIO and the 40-pin header", "Inputs"; the 1.8 kΩ value is from each board's schematics.
 */
const wired = new Map([2, 3].map((gpio) => [gpio, "a 1.8 kΩ resistor to 3.3 V: it is always pulled up"]));

/**
 * GPIO0 to 8 are pulled up at power-up, all others down, on every chip behind a header.
 * Source: BCM2835 ARM Peripherals, section 6.2 "Alternative Function Assignments", column "Pull"; later chips kept it.
 */
const LAST_PULLED_UP = 8;

const CARRIER = "The header is on the carrier board. This is the pinout of the";
const OWN_CARRIER =
  "The header is on the carrier board, and the module's own IO board has none. This pinout applies to carriers that have one";

const UNKNOWN = "Unknown board: its header is assumed to match other boards with this GPIO chip";

type KnownBoard = Pick<Board, "family" | "gpioChips">;

interface Family {
  readonly chip: HeaderChip;
  /** Set for unknown boards and boards without their own header. */
  readonly note?: string;
}

const families: Readonly<Record<string, Family>> = {
  "pi-a-plus": { chip: bcm2835 },
  "pi-b-plus": { chip: bcm2835 },
  "pi-2": { chip: bcm2835 },
  "pi-zero": { chip: bcm2835 },
  "pi-zero-w": { chip: bcm2835 },
  "pi-zero-2w": { chip: bcm2835 },
  "pi-3": { chip: bcm2835 },
  "pi-3-b-plus": { chip: bcm2835 },
  "pi-3-a-plus": { chip: bcm2835 },
  cm1: { chip: bcm2835, note: OWN_CARRIER },
  cm3: { chip: bcm2835, note: OWN_CARRIER },
  "cm3-plus": { chip: bcm2835, note: OWN_CARRIER },
  "pi-4": { chip: bcm2711 },
  "pi-400": { chip: bcm2711 },
  cm4: { chip: bcm2711, note: `${CARRIER} Compute Module 4 IO Board` },
  cm4s: { chip: bcm2711, note: OWN_CARRIER },
  "pi-5": { chip: rp1 },
  "pi-500": { chip: rp1 },
  cm5: { chip: rp1, note: `${CARRIER} Compute Module 5 IO Board` },
  "cm5-lite": { chip: rp1, note: `${CARRIER} Compute Module 5 IO Board` },
};

/** Boards with a 26-pin header, which current Node versions do not support. */
const tooOld: ReadonlySet<string> = new Set(["pi-a", "pi-b"]);

const chips: readonly HeaderChip[] = [bcm2835, bcm2711, rp1];

/**
 * Looks up a board's header by family, or by GPIO chip for an unknown Pi. The header is empty for other machines and
 * for the original 26-pin Pi.
 */
export function headerOf(board: KnownBoard): Header {
  const found = families[board.family];
  if (found !== undefined) return headerWith(found);
  const chip = chipOf(board);
  return chip === undefined ? emptyHeader : headerWith({ chip, note: UNKNOWN });
}

/** Label of the header's GPIO chip, such as `pinctrl-rp1`; undefined if the board has none. */
export function headerChipLabel(board: KnownBoard): string | undefined {
  return chipOf(board)?.label;
}

/** Any machine with a matching chip label, such as a simulated chip, is treated as having a Pi's header. */
function chipOf({ family, gpioChips }: KnownBoard): HeaderChip | undefined {
  if (tooOld.has(family)) return undefined;
  return families[family]?.chip ?? chips.find((chip) => gpioChips.some(({ label }) => label === chip.label));
}

function headerWith({ chip, note }: Family): Header {
  const functions = chip.functions();
  const places = layout.map((what, index): HeaderPlace => {
    const position = index + 1;
    if (typeof what !== "number") return { ...noGpio, position, kind: what };
    const wiredTo = note === undefined ? wired.get(what) : undefined;
    return {
      position,
      kind: "gpio",
      gpio: what,
      functions: functions[what] ?? [],
      reservedFor: reserved.get(what) ?? null,
      powerUpPull: what <= LAST_PULLED_UP ? "up" : "down",
      ...(wiredTo !== undefined && { wiredTo }),
    };
  });
  return {
    places,
    buses: chip.buses,
    uarts: chip.uarts,
    pwm: chip.pwm,
    limits: chip.limits,
    ...(note !== undefined && { note }),
  };
}

const noGpio = { gpio: null, functions: [], reservedFor: null, powerUpPull: null } as const;

const MAX_PLACES = 40;
const emptyHeader: Header = {
  places: [],
  buses: [],
  uarts: [],
  pwm: [],
  limits: {
    pinMilliamperes: 0,
    totalMilliamperes: null,
    boardMilliwatts: null,
    source: "none: this machine is not a Raspberry Pi, see the manufacturer's manual",
  },
};

/**
 * Header for a non-Pi machine with a configured GPIO chip: its first 40 lines, with line N as GPIO N at position N + 1.
 */
export function headerOfChip(lines: number): Header {
  const places = Array.from({ length: Math.min(lines, MAX_PLACES) }, (_, line): HeaderPlace => {
    return { ...noGpio, position: line + 1, kind: "gpio", gpio: line };
  });
  return { ...emptyHeader, places };
}
