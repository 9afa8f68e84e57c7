// Translates devices into the terms of pins.
import type { GpioMode, GpioValue, ReservationRequest } from "@pi-controller/hardware/schemas";
import { type DeviceSettings, settingDefaults } from "../contract/index.ts";
import type { DevicePlan } from "./plan.ts";

export type PinTerms = Pick<ReservationRequest, "mode" | "onExpire" | "powerMilliwatts" | "resource">;

/** In the unit of the output's channel. Null for a servo without a signal, whose angle is unknown. */
export type OutputValue = number | null;

const SERVO_HZ = 50;

/** @returns undefined for a 1-Wire or DHT sensor: its kernel driver needs the line, so nobody else can request it */
export function termsOf({ resource, settings }: DevicePlan): PinTerms | undefined {
  const { activeLow = false, kind, powerMilliwatts = 0 } = settings;
  const terms = (mode: GpioMode, onExpire: PinTerms["onExpire"]) => ({
    resource,
    mode,
    onExpire,
    powerMilliwatts,
  });
  const pwm = { kind: "pwm", method: "auto", inverted: false } as const;
  switch (kind) {
    case "switch":
      return terms({ kind: "output", activeLow, drive: "push-pull", initial: "low" }, "low");
    case "dimmer": {
      // The duty cycle is inverted here and not by the driver, because some PWM channels drop their polarity in the safe state.
      const { frequencyHz = settingDefaults.frequencyHz } = settings;
      return terms({ ...pwm, frequencyHz, dutyCycle: Number(activeLow) }, activeLow ? "high" : "low");
    }
    case "servo":
      return terms({ ...pwm, frequencyHz: SERVO_HZ, dutyCycle: 0 }, "low");
    case "contact":
    case "button":
    case "counter":
      return terms(inputMode(kind, settings), "input");
    case "sensor": {
      const bus = (["i2c", "spi"] as const).find((each) => resource.startsWith(each));
      return bus && terms({ kind: bus }, "input");
    }
  }
}

function inputMode(kind: keyof typeof settingDefaults.debounceMs, settings: DeviceSettings): GpioMode {
  const { pull = settingDefaults.pull, debounceMs = settingDefaults.debounceMs[kind] } = settings;
  const { activeLow = pull !== "down" } = settings;
  return { kind: "input", pull, activeLow, debounceMs, edges: kind === "counter" ? "rising" : "both" };
}

export function isOn({ value }: { readonly value: OutputValue }): boolean {
  return value !== null && value !== 0;
}

/** The value of an output in its safe state. */
export function restingValue({ kind }: DeviceSettings): OutputValue {
  return kind === "servo" ? null : 0;
}

export function signalOf(settings: DeviceSettings, value: OutputValue): GpioValue {
  if (settings.kind === "switch") return { level: value === 1 ? "high" : "low" };
  if (settings.kind === "dimmer") {
    const percent = value ?? 0;
    return { dutyCycle: (settings.activeLow === true ? 100 - percent : percent) / 100 };
  }
  if (value === null) return { dutyCycle: 0 };
  const {
    maxAngle = settingDefaults.maxAngle,
    minPulseMicroseconds: shortest = settingDefaults.minPulseMicroseconds,
    maxPulseMicroseconds: longest = settingDefaults.maxPulseMicroseconds,
  } = settings;
  return { dutyCycle: ((shortest + ((longest - shortest) * value) / maxAngle) * SERVO_HZ) / 1e6 };
}
