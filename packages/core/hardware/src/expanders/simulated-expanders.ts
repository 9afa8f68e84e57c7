import { type Expander, expanderModels, expanderTitle } from "../schemas/expander.ts";
import type { Level } from "../schemas/pin.ts";
import { type ExpanderDriver, noAnswer, type OpenExpander, type PinDrive } from "./expander-driver.ts";

/** An expander as seen from outside. */
export interface ExpanderControl {
  /** Disconnects or connects the bus. The chip keeps its power. */
  plug(isPlugged: boolean): void;
  /** Interrupts the power briefly. */
  brownOut(): void;
  /** Drives a pin through a resistor; null lets go. */
  drive(pin: number, level: Level | null): void;
  level(pin: number): Level;
  /** The pins that the chip has driven to this level since the last call, however briefly. */
  takeDriven(level: Level): readonly number[];
}

/** Every expander that is asked for exists, so that any project can be tried. */
export function simulatedExpanders(): ExpanderDriver & {
  readonly control: (expander: Expander) => ExpanderControl;
} {
  const chips = new Map<string, SimulatedExpander>();
  function control(expander: Expander): SimulatedExpander {
    const chip = chips.get(expanderTitle(expander)) ?? new SimulatedExpander(expander);
    chips.set(expanderTitle(expander), chip);
    return chip;
  }
  return {
    control,
    open: async (expander, { reset }) => control(expander).open(reset),
    free: async () => {},
    stop: async () => {},
  };
}

class SimulatedExpander implements ExpanderControl, OpenExpander {
  readonly #expander: Expander;
  readonly #drives = new Map<number, PinDrive>();
  readonly #external = new Map<number, Level | null>();
  readonly #driven = { low: new Set<number>(), high: new Set<number>() };
  #isPlugged = true;
  #hasLostPower = false;

  constructor(expander: Expander) {
    this.#expander = expander;
  }

  open(reset: boolean): this {
    this.#demandAnswer();
    if (reset) {
      this.#drives.clear();
      this.#hasLostPower = false;
    }
    return this;
  }

  async set(pin: number, drive: PinDrive): Promise<void> {
    this.#demandAnswer();
    this.#drives.set(pin, drive);
    if (drive === "low" || drive === "high") this.#driven[drive].add(pin);
  }

  async read(): Promise<number> {
    this.#demandAnswer();
    const { pins } = expanderModels[this.#expander.chip];
    let levels = 0;
    for (let pin = 0; pin < pins; pin++) if (this.level(pin) === "high") levels |= 1 << pin;
    return levels;
  }

  async hasLostPower(): Promise<boolean> {
    this.#demandAnswer();
    return this.#hasLostPower;
  }

  close(): void {}

  plug(isPlugged: boolean): void {
    this.#isPlugged = isPlugged;
  }

  brownOut(): void {
    this.#drives.clear();
    this.#hasLostPower = true;
  }

  drive(pin: number, level: Level | null): void {
    this.#external.set(pin, level);
  }

  level(pin: number): Level {
    const drive = this.#drives.get(pin);
    const onlySinks = expanderModels[this.#expander.chip].family === "pcf";
    if (drive === "low" || (drive === "high" && !onlySinks)) return drive;
    return this.#external.get(pin) ?? (onlySinks || drive === "pull-up" ? "high" : "low");
  }

  takeDriven(level: Level): readonly number[] {
    const held = [...this.#drives].filter(([, drive]) => drive === level).map(([pin]) => pin);
    const pins = new Set([...this.#driven[level], ...held]);
    this.#driven[level].clear();
    return [...pins].sort((a, b) => a - b);
  }

  #demandAnswer(): void {
    if (!this.#isPlugged) throw noAnswer(this.#expander);
  }
}
