import { type DeviceDirectory, describeSeconds, type Regulation } from "@pi-controller/device-model";
import type { Clock } from "@pi-controller/runtime";
import { standardUnit } from "@pi-controller/schema";
import { type Side, sidesOf } from "../../contract/index.ts";
import { halfDeadBandOf, NO_EFFECT } from "../../kinds/thermostat.ts";
import type { DeviceRecord } from "../../records.ts";
import { NEARLY_FULL_POWER, RiseCheck } from "./rise-check.ts";

/** Long enough for underfloor heating. */
const WITHIN_SECONDS = 2 * 3_600;

interface Components {
  readonly clock: Clock;
  readonly devices: Pick<DeviceDirectory, "get" | "nameOf" | "stateOf">;
}

/**
 * The check for a fallen-out probe of a thermostat without `riseWithin`. It only warns, because a frost guard that is too weak
 * for a cold night looks the same, and has to keep heating.
 */
export class RiseWatch {
  readonly #components: Components;
  readonly #record: DeviceRecord;
  readonly #sides: readonly (Side & { readonly check: RiseCheck })[];

  /** @param onWarning has to call `observe` */
  constructor(components: Components, record: DeviceRecord, onWarning: () => void) {
    const sides = record.settings.riseWithinSeconds === undefined ? sidesOf(record.settings) : [];
    this.#components = components;
    this.#record = record;
    this.#sides = sides.map((side) => ({ ...side, check: new RiseCheck(components.clock, onWarning) }));
  }

  get warning(): string | undefined {
    const side = this.#sides.find(({ check }) => check.hasFailed);
    if (side === undefined) return undefined;
    const change = side.mode === "cool" ? "fall" : "rise";
    const time = describeSeconds(WITHIN_SECONDS);
    return `${NO_EFFECT}: ${this.#components.devices.nameOf(this.#record.settings.sensor ?? "")} did not ${change} in ${time} of ${side.mode}ing`;
  }

  /** @param target undefined while the thermostat is off */
  observe(regulation: Regulation | undefined, target: number | undefined): void {
    const settings = { ...this.#record.settings, riseWithinSeconds: WITHIN_SECONDS };
    const halfBand = halfDeadBandOf(settings) ?? 0;
    for (const side of this.#sides) {
      const { check, mode, output } = side;
      const { level, on = level ?? 0 } = this.#components.devices.stateOf(output).values;
      const isWatched = regulation !== undefined && target !== undefined && this.#mustHaveEffect(side);
      check.observe({
        settings,
        mode,
        // With two sides, each only has to hold its edge of the dead band.
        target: isWatched ? target + (mode === "heat" ? -halfBand : halfBand) : undefined,
        reading: regulation?.reading,
        isActive: on > 0 && (regulation?.power ?? 1) >= NEARLY_FULL_POWER,
      });
    }
  }

  stop(): void {
    for (const { check } of this.#sides) check.reset();
  }

  /** A fan cannot cool below the outside air, and the smallest rise only suits temperatures. */
  #mustHaveEffect({ mode, output }: Side): boolean {
    const outputClass = this.#components.devices.get(output)?.class;
    if (mode === "cool") return outputClass === "cooler";
    return outputClass === "heater" || standardUnit(this.#record.channels[0]?.unit ?? "").startsWith("°");
  }
}
