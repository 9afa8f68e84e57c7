import type { DeviceKind } from "@pi-controller/device-model";
import type { NodeGpio } from "@pi-controller/pins/contract";
import type { Chip } from "@pi-controller/sensors/contract";
import { freePins, needsPwm, suggestedPin } from "../wiring/free-pins.ts";

export interface PinChoice {
  readonly gpios: readonly number[];
  readonly choices: readonly (readonly [value: string, label: string])[];
  /** The GPIO as text; empty for none. */
  readonly value: string;
}

export interface Situation {
  readonly kind: DeviceKind;
  readonly chip: Chip | undefined;
  /** The user's choice; undefined takes the suggestion. */
  readonly chosen: string | undefined;
  /** The pins that the device has now on this node. */
  readonly own: readonly number[];
  /** The pins that the form has already given another role. They are offered, but not suggested. */
  readonly assigned: readonly number[];
  /** The pins of this node's 1-Wire sensors, which any number of them can share. */
  readonly oneWire: readonly number[];
}

/** The pins to offer. A chosen pin that is not among them, as after a change of node, gives way to the suggestion. */
export function pinChoiceOf(
  pins: Pick<NodeGpio, "header" | "pwm">,
  { kind, chip, chosen, own, assigned, oneWire }: Situation,
): PinChoice {
  const isOneWire = chip?.connection === "1-wire";
  // config.txt may load a sensor's driver on a pin.
  const driver = isOneWire ? "w1-gpio" : "dht11";
  const prepared = pins.header.flatMap(({ gpio, overlay }) =>
    chip && overlay?.startsWith(driver) ? (gpio ?? []) : [],
  );
  const offered = freePins(pins, kind, [...own, ...prepared, ...(isOneWire ? oneWire : [])]);
  const gpios = offered.map(({ gpio }) => gpio);
  const isHardwarePwm = (gpio: number) =>
    pins.pwm.some((pwm) => pwm.gpio === gpio && pwm.method === "hardware");
  const choices = offered.map(({ gpio, position }): readonly [string, string] => {
    const note = needsPwm(kind) && isHardwarePwm(gpio) ? ", hardware PWM" : "";
    return [String(gpio), `GPIO${gpio} (pin ${position}${note})`];
  });
  if (isOneWire) choices.push(["", "Any active 1-Wire bus"]);
  const usual = isOneWire
    ? [...oneWire, ...prepared, chip.defaults.gpio].find((gpio) => gpios.includes(gpio ?? -1))
    : undefined;
  const value =
    choices.find(([choice]) => choice === chosen)?.[0] ??
    String(usual ?? suggestedPin(pins, kind, assigned) ?? "");
  return { gpios, choices, value };
}
