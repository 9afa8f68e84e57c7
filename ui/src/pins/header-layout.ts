import { shownHolder } from "@pi-controller/kubernetes/contract";
import type { GpioView, HeaderPin } from "@pi-controller/pins/contract";
import { type PinSignal, signalText } from "./pin-signal.ts";

/** The 2 x 20 positions as seen from above, with pin 1 at the top left: odd numbers left, even numbers right. */
export function headerRows(header: readonly HeaderPin[]): readonly (readonly HeaderPin[])[] {
  const pins = header.toSorted((one, other) => one.position - other.position);
  return [...Map.groupBy(pins, ({ position }) => Math.ceil(position / 2)).values()];
}

/** The label of a position: `GPIO18`, `3.3 V`, `5 V` or `Ground`. */
export function pinName({ kind, gpio }: Pick<HeaderPin, "kind" | "gpio">): string {
  return kind === "gpio" ? `GPIO${gpio}` : powerNames[kind];
}

const powerNames = { "3v3": "3.3 V", "5v": "5 V", ground: "Ground" } as const;

/** The position of the GPIO that an arrow key, Home or End moves to; null if there is none. */
export function neighbour(header: readonly HeaderPin[], position: number, key: string): number | null {
  const gpios = header
    .flatMap((pin) => (pin.kind === "gpio" ? [pin.position] : []))
    .toSorted((a, b) => a - b);
  const column = gpios.filter((place) => place % 2 === position % 2);
  const found = {
    ArrowDown: column.find((place) => place > position),
    ArrowUp: column.findLast((place) => place < position),
    ArrowRight: gpios.find((place) => position % 2 === 1 && place === position + 1),
    ArrowLeft: gpios.find((place) => position % 2 === 0 && place === position - 1),
    Home: gpios[0],
    End: gpios.at(-1),
  }[key];
  return found ?? null;
}

type PositionLook = "power3" | "power5" | "ground" | "reserved" | "bus" | "free" | "mine" | "held";

interface PositionState {
  readonly look: PositionLook;
  /** Shown beside the name, such as `yours: garden-pump`. Empty for a free pin. */
  readonly note: string;
  /** The symbol in the dot: `H`, `L`, `%` or `?`. Empty if the pin has no level. */
  readonly sign: string;
  readonly level: "high" | "low" | null;
  /** The symbol's meaning, for screen readers. */
  readonly spokenText: string;
}

const kindLooks = { "3v3": "power3", "5v": "power5", ground: "ground" } as const;

/**
 * @param view the reservation that holds the pin
 * @param mine whether the reservation is the user's own
 * @param signal the pin's signal; null if it is not reserved
 */
export function positionState(
  pin: HeaderPin,
  view: Pick<GpioView, "name" | "holder" | "purpose"> | null,
  mine: boolean,
  signal: PinSignal | null,
): PositionState {
  const look = lookOf(pin, view !== null, mine);
  const note = noteOf(pin, view, mine, look);
  const sign = signal === null ? "" : signOf(signal);
  const level = signal?.status === "current" ? signal.level : null;
  const text = signal === null ? null : signalText(signal);
  const spokenText = signal?.status === "unknown" ? lastText(text) : (text ?? "");
  return { look, note, sign, level, spokenText };
}

function lookOf(pin: HeaderPin, isHeld: boolean, mine: boolean): PositionLook {
  if (pin.kind !== "gpio") return kindLooks[pin.kind];
  if (isHeld) return mine ? "mine" : "held";
  if (pin.reservation !== null) return "held";
  if (pin.reservedFor !== null) return "reserved";
  return pin.bus === null ? "free" : "bus";
}

function noteOf(
  pin: HeaderPin,
  view: Pick<GpioView, "name" | "holder" | "purpose"> | null,
  mine: boolean,
  look: PositionLook,
): string {
  if (view !== null) {
    const shown = shownHolder(view);
    const who = mine ? "yours" : shown.who;
    return shown.name === undefined ? who : `${who}: ${shown.name}`;
  }
  if (look === "held") return "reserved";
  if (look === "reserved") return "board";
  return look === "bus" ? (pin.bus ?? "") : "";
}

function lastText(text: string | null): string {
  return text === null ? "unknown" : `unknown, last ${text}`;
}

function signOf({ status, level, dutyCycle }: PinSignal): string {
  if (status === "unknown") return "?";
  if (dutyCycle !== null) return "%";
  return level === null ? "" : level === "high" ? "H" : "L";
}
