import type {
  GpioMode,
  GpioValue,
  GpioView,
  OnExpire,
  ReservationRecord,
} from "@pi-controller/pins/contract";
import { formatCountdown } from "../format/time.ts";
import { formatDutyCycle, formatFrequency } from "./pin-signal.ts";

/** Describes a mode, such as `output, open-drain, starts low`. */
export function modeText(mode: GpioMode): string {
  switch (mode.kind) {
    case "input":
      return listed([
        "input",
        mode.pull === "none" ? "" : `pull-${mode.pull}`,
        mode.activeLow ? "active low" : "",
        mode.edges === "none" ? "" : mode.edges === "both" ? "both edges" : `${mode.edges} edges`,
        mode.debounceMs === 0 ? "" : `debounced ${mode.debounceMs} ms`,
      ]);
    case "output":
      return listed([
        "output",
        mode.drive === "push-pull" ? "" : mode.drive,
        mode.activeLow ? "active low" : "",
        `starts ${mode.initial}`,
      ]);
    case "pwm":
      // The frequency is shown with the value, because a write can change it.
      return listed([mode.method === "auto" ? "PWM" : `${mode.method} PWM`, mode.inverted ? "inverted" : ""]);
    case "i2c":
      return "I2C device";
    case "spi":
      return "SPI device";
  }
}

/** A hint that explains what happens to the pin when the lease ends. */
export const onExpireTexts: Readonly<Record<OnExpire, string>> = {
  input: "The pin becomes an input that is pulled toward off: down, or up if it is active low.",
  low: "The pin is driven low. For loads that are off when low.",
  high: "The pin is driven high. For loads that are off when high, such as many relay boards.",
  hold: "The pin keeps its state, but nobody controls it any more. An emergency stop still releases it.",
};

/** Completes the phrase "the pin ..." for the end of a reservation. */
export const endTexts: Readonly<Record<OnExpire, string>> = {
  input: "becomes an input",
  low: "goes low",
  high: "goes high",
  hold: "keeps its state",
};

/** A duration in its largest exact unit, such as `250 ms`, `90 s`, `5 min` or `2 h`. */
export function formatTerm(ms: number): string {
  if (ms < 1_000 || ms % 1_000 !== 0) return `${ms} ms`;
  const units = [
    [86_400_000, "d"],
    [3_600_000, "h"],
    [60_000, "min"],
  ] as const;
  const [unitMs, name] = units.find(([size]) => ms >= size && ms % size === 0) ?? [1_000, "s"];
  return `${ms / unitMs} ${name}`;
}

/** Such as `60 s, renewable` or `until released`. */
export function termText({ ttlMs }: Pick<ReservationRecord, "ttlMs">): string {
  return ttlMs === null ? "until released" : `${formatTerm(ttlMs)}, renewable`;
}

/** Such as `high`, `42 %` or `42 % at 50 Hz`. */
export function valueText(value: GpioValue): string {
  if ("level" in value) return value.level;
  const parts = [
    value.dutyCycle === undefined ? "" : formatDutyCycle(value.dutyCycle),
    value.frequencyHz === undefined ? "" : `at ${formatFrequency(value.frequencyHz)}`,
  ];
  return parts.filter(Boolean).join(" ");
}

function listed(parts: readonly string[]): string {
  return parts.filter(Boolean).join(", ");
}

/**
 * The time left on a lease: what its owner reported, minus the time since then. Null if the reservation has no lease,
 * or the owner has not reported it.
 *
 * @param receivedAt when the owner's report arrived, as monotonic time in ms
 * @param now monotonic time in ms
 */
export function remainingMs(
  { remainingMs }: Pick<GpioView, "remainingMs">,
  receivedAt: number,
  now: number,
): number | null {
  return remainingMs === null ? null : Math.max(0, remainingMs - Math.max(0, now - receivedAt));
}

/** Such as `Expires in 12 s unless renewed` or `Until released`. */
export function remainingText(view: Pick<GpioView, "ttlMs">, leftMs: number | null): string {
  if (view.ttlMs === null) return "Until released";
  if (leftMs === null) return "Until the lease expires (time unknown)";
  return leftMs === 0 ? "Expired, unless renewed" : `Expires in ${formatCountdown(leftMs)} unless renewed`;
}

/**
 * A kernel timestamp in seconds since boot, with microsecond precision.
 *
 * @param nanoseconds a decimal string, because it may be too large for a number
 */
export function formatKernelTime(nanoseconds: string): string {
  const microseconds = BigInt(nanoseconds) / 1000n;
  const fraction = String(microseconds % 1_000_000n).padStart(6, "0");
  return `${microseconds / 1_000_000n}.${fraction} s`;
}

/** The time between two kernel timestamps, such as `250 µs`, `12.3 ms` or `4.05 s`. */
export function formatKernelGap(from: string, to: string): string {
  const microseconds = Number((BigInt(to) - BigInt(from)) / 1000n);
  if (Math.abs(microseconds) < 1000) return `${microseconds} µs`;
  if (Math.abs(microseconds) < 1_000_000) return `${threeDigits(microseconds / 1000)} ms`;
  return `${threeDigits(microseconds / 1_000_000)} s`;
}

function threeDigits(value: number): string {
  return String(Number(value.toPrecision(3)));
}
