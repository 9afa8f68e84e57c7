// Switches, dimmers and servos.
import { type DeviceSettings, settingDefaults } from "../contract/index.ts";
import { headerOrExpanderPinOf } from "./expander.ts";
import { BINARY, invalid, type Kind, NO_RESOURCE, pinOf, pinTerms } from "./kind.ts";

export const SERVO_HZ = 50;
const RANGED = { type: "gauge", decimals: 0, min: 0 } as const;
const PWM = { kind: "pwm", method: "auto", inverted: false } as const;
/** The settings that a virtual switch lacks. */
export const PIN_SETTINGS = [
  "gpio",
  "expander",
  "bus",
  "address",
  "activeLow",
  "powerMilliwatts",
  "unattendedSeconds",
] as const;

export const switchKind: Kind = {
  plan(settings) {
    const { afterRestart = "off", maxOnSeconds, pulseMs, virtual = false } = settings;
    if (pulseMs !== undefined && afterRestart !== "off")
      throw invalid("afterRestart", "must be off for a momentary switch");
    if (pulseMs !== undefined && maxOnSeconds !== undefined)
      throw invalid("maxOnSeconds", "does not apply to a momentary switch");
    checkLimits(settings);
    const stray = virtual ? PIN_SETTINGS.find((name) => settings[name] !== undefined) : undefined;
    if (stray !== undefined) throw invalid(stray, "does not apply to a virtual switch");
    const resource = virtual ? NO_RESOURCE : headerOrExpanderPinOf(settings);
    return { settings, channels: [{ name: "on", ...BINARY, min: 0, max: 1 }], resource };
  },
  terms(plan) {
    const { activeLow = false, virtual = false } = plan.settings;
    return virtual
      ? undefined
      : pinTerms(plan, { kind: "output", activeLow, drive: "push-pull", initial: "low" }, "low");
  },
};

export const dimmerKind: Kind = {
  plan(settings) {
    checkLimits(settings);
    return {
      settings,
      channels: [{ name: "level", ...RANGED, unit: "%", max: 100 }],
      resource: pinOf(settings),
    };
  },
  terms(plan) {
    const { activeLow = false, frequencyHz = settingDefaults.frequencyHz } = plan.settings;
    return pinTerms(plan, { ...PWM, frequencyHz, dutyCycle: Number(activeLow) }, activeLow ? "high" : "low");
  },
};

export const servoKind: Kind = {
  plan(settings) {
    const {
      maxAngle = settingDefaults.maxAngle,
      minPulseMicroseconds = settingDefaults.minPulseMicroseconds,
      maxPulseMicroseconds = settingDefaults.maxPulseMicroseconds,
    } = settings;
    if (minPulseMicroseconds >= maxPulseMicroseconds) {
      throw invalid(
        "maxPulseMicroseconds",
        `must be more than minPulseMicroseconds, ${minPulseMicroseconds}`,
      );
    }
    return {
      settings,
      channels: [{ name: "angle", ...RANGED, unit: "°", max: maxAngle }],
      resource: pinOf(settings),
    };
  },
  terms: (plan) => pinTerms(plan, { ...PWM, frequencyHz: SERVO_HZ, dutyCycle: 0 }, "low"),
};

function checkLimits({ afterMaxOn, deadTimeMs, interlock, maxOnSeconds }: DeviceSettings): void {
  if (afterMaxOn === "trip" && maxOnSeconds === undefined)
    throw invalid("afterMaxOn", "needs maxOnSeconds, the longest time on");
  if (deadTimeMs !== undefined && interlock === undefined)
    throw invalid("deadTimeMs", "applies only to an output with an interlock");
}
