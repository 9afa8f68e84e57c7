import { fieldError, type MeshError } from "@pi-controller/schema";
import type { HeaderPlace } from "./header.ts";

/** The subset of a header needed for parsing, which `GET .../gpio` also returns. */
interface PinLayout {
  readonly places: readonly Pick<HeaderPlace, "gpio" | "kind" | "position">[];
}

const EXPECTED = "must be a pin such as GPIO18, 18 or header:12";
const PIN = /^(?:GPIO)?(0|[1-9]\d?)$/i;
const PLACE = /^header:(0|[1-9]\d?)$/i;
const nameOfKind: Readonly<Record<HeaderPlace["kind"], string>> = {
  gpio: "a GPIO",
  "3v3": "3.3 V",
  "5v": "5 V",
  ground: "ground",
};

/**
 * Parses `GPIO18`, `18` or `header:12`, which all name the same pin.
 *
 * @returns the BCM number, even for a pin that the board reserves
 * @throws MeshError INVALID_ARGUMENT naming the field `resource` and the expected format
 */
export function parsePin(text: string, header: PinLayout): number {
  const position = PLACE.exec(text)?.[1];
  if (position !== undefined) return gpioAt(Number(position), header);
  const number = PIN.exec(text)?.[1];
  if (number === undefined) throw refusal(EXPECTED);
  const gpio = Number(number);
  if (!header.places.some((place) => place.gpio === gpio)) {
    throw refusal(`GPIO${gpio} is not on this board's header: ${range(header)}`);
  }
  return gpio;
}

function gpioAt(position: number, header: PinLayout): number {
  const place = header.places.find((candidate) => candidate.position === position);
  if (place === undefined) {
    const { length } = header.places;
    throw refusal(
      length === 0
        ? `header:${position} does not exist, because this machine has no GPIO header`
        : `header:${position} does not exist: must be header:1 to header:${length}`,
    );
  }
  if (place.gpio === null) {
    throw refusal(`header:${position} is ${nameOfKind[place.kind]}, not a GPIO`);
  }
  return place.gpio;
}

function range({ places }: PinLayout): string {
  const gpios = places.flatMap(({ gpio }) => (gpio === null ? [] : [gpio]));
  if (gpios.length === 0) return "this machine has none";
  return `must be GPIO${Math.min(...gpios)} to GPIO${Math.max(...gpios)}`;
}

function refusal(message: string): MeshError {
  return fieldError("Invalid pin", "resource", message);
}
