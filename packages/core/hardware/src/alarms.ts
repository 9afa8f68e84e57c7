import type { CoreEvents, MetricsSample } from "@pi-controller/schema";

export type HardwareEventType = Extract<keyof CoreEvents, `hardware.${string}`>;

export type HardwareEvent = {
  readonly [Type in HardwareEventType]: { readonly type: Type; readonly data: CoreEvents[Type] };
}[HardwareEventType];

export interface AlarmState {
  readonly hot: boolean;
  readonly lowVoltage: boolean;
  /** Monotonic time of the first good reading after a bad one, in ms; null while it is bad. */
  readonly voltageGoodSinceMs: number | null;
}

export const noAlarms: AlarmState = { hot: false, lowVoltage: false, voltageGoodSinceMs: null };

/** The firmware starts throttling at this temperature (Raspberry Pi documentation, "Frequency management"). */
const HIGH_CELSIUS = 80;
/** Hysteresis, so that a board hovering at the limit emits one event instead of one per second. */
const NORMAL_CELSIUS = 75;
/** A weak supply sags at every load peak, so the voltage must be good for this long before the alarm ends. */
const VOLTAGE_SETTLES_MS = 10_000;

/**
 * Updates the alarms with a new sample. A value that could not be measured changes nothing.
 *
 * @param nowMs monotonic time
 * @returns the new alarms, and an event for each change
 */
export function nextAlarms(
  state: AlarmState,
  sample: Pick<MetricsSample, "temperatureCelsius" | "throttling" | "underVoltage">,
  nowMs: number,
): { readonly state: AlarmState; readonly events: readonly HardwareEvent[] } {
  const events: HardwareEvent[] = [];
  const celsius = sample.temperatureCelsius;
  const hot = celsius === null ? state.hot : celsius >= (state.hot ? NORMAL_CELSIUS : HIGH_CELSIUS);
  if (celsius !== null && hot !== state.hot) {
    events.push({
      type: hot ? "hardware.temperature.high" : "hardware.temperature.normal",
      data: { celsius },
    });
  }
  const voltage = nextVoltage(state, sample.underVoltage ?? sample.throttling?.underVoltage, nowMs);
  if (voltage.lowVoltage !== state.lowVoltage) {
    events.push({ type: voltage.lowVoltage ? "hardware.voltage.low" : "hardware.voltage.normal", data: {} });
  }
  return { state: { hot, ...voltage }, events };
}

function nextVoltage(
  { lowVoltage, voltageGoodSinceMs }: AlarmState,
  underVoltage: boolean | undefined,
  nowMs: number,
): Omit<AlarmState, "hot"> {
  if (underVoltage === true) return { lowVoltage: true, voltageGoodSinceMs: null };
  if (underVoltage === undefined || !lowVoltage) return { lowVoltage, voltageGoodSinceMs };
  const goodSinceMs = voltageGoodSinceMs ?? nowMs;
  const settled = nowMs - goodSinceMs >= VOLTAGE_SETTLES_MS;
  return { lowVoltage: !settled, voltageGoodSinceMs: settled ? null : goodSinceMs };
}
