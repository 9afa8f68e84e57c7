import type { GpioChange, GpioView, Observed } from "@pi-controller/pins/contract";

export interface PinSignal extends Pick<Observed, "level" | "dutyCycle" | "frequencyHz"> {
  /** `unknown`: the pin's node is not responding, or has never reported it. */
  readonly status: "current" | "unknown";
  /** When the node observed it, on the node's clock; null if it never has. */
  readonly asOf: string | null;
}

/**
 * The newer of the listed value and the streamed change, both timed by the node's clock. While the node or its stream
 * is unreachable, the status is `unknown` and the last value is kept.
 */
export function signalOf(
  view: Pick<GpioView, "observed" | "id">,
  change: GpioChange | undefined,
  interrupted: boolean,
): PinSignal {
  const { observed } = view;
  const last = observed.value ?? observed.lastValue;
  const listed: PinSignal = {
    status: observed.status === "current" && !interrupted ? "current" : "unknown",
    level: last?.level ?? null,
    dutyCycle: last?.dutyCycle ?? null,
    frequencyHz: last?.frequencyHz ?? null,
    asOf: observed.asOf,
  };
  if (change === undefined || change.reservation !== view.id) return listed;
  if (listed.asOf !== null && Date.parse(change.timestamp) <= Date.parse(listed.asOf)) return listed;
  return {
    ...listed,
    status: interrupted ? "unknown" : "current",
    level: change.level,
    dutyCycle: change.dutyCycle,
    asOf: change.timestamp,
  };
}

/** Such as `high` or `42 % at 1 kHz`; null if nothing is known. */
export function signalText({ level, dutyCycle, frequencyHz }: PinSignal): string | null {
  if (dutyCycle !== null) {
    return frequencyHz === null
      ? formatDutyCycle(dutyCycle)
      : `${formatDutyCycle(dutyCycle)} at ${formatFrequency(frequencyHz)}`;
  }
  return level;
}

/** Such as `7.5 %`. The decimal matters, because one percent is a fifth of a servo's range. */
export function formatDutyCycle(dutyCycle: number): string {
  return `${Number((dutyCycle * 100).toFixed(1))} %`;
}

/** Such as `50 Hz`, `1 kHz` or `1.25 MHz`. */
export function formatFrequency(hertz: number): string {
  const [factor, unit] =
    hertz >= 1e6 ? ([1e6, "MHz"] as const) : hertz >= 1e3 ? ([1e3, "kHz"] as const) : ([1, "Hz"] as const);
  return `${Number((hertz / factor).toPrecision(4))} ${unit}`;
}
