import { describe, expect, it } from "vitest";
import { type AlarmState, nextAlarms, noAlarms } from "./alarms.ts";
import { decodeThrottling } from "./linux/sensors.ts";

/** Feeds one reading per second, and returns the type of each event with the second at which it occurred. */
function play(readings: readonly { celsius?: number | null; bits?: number | null }[]) {
  let state: AlarmState = noAlarms;
  return readings.flatMap(({ celsius = 50, bits = 0 }, second) => {
    const sample = {
      temperatureCelsius: celsius,
      throttling: bits === null ? null : decodeThrottling(bits),
    };
    const next = nextAlarms(state, sample, second * 1_000);
    state = next.state;
    return next.events.map(({ type }) => `${second} ${type}`);
  });
}

describe("nextAlarms", () => {
  it("raises the heat alarm once, and clears it only well below the threshold", () => {
    const celsius = [79, 80, 85, 79, 80, 76, 75, 74.9, 79];
    expect(play(celsius.map((value) => ({ celsius: value })))).toEqual([
      "1 hardware.temperature.high",
      "7 hardware.temperature.normal",
    ]);
  });

  it("emits nothing for a board that starts cool and with good voltage", () => {
    expect(play([{ celsius: 40 }, { celsius: 41 }])).toEqual([]);
  });

  it("keeps an alarm while the sensor gives no reading", () => {
    const readings = [{ celsius: 90 }, { celsius: null }, { celsius: 90 }, { celsius: null }];
    expect(play(readings)).toEqual(["0 hardware.temperature.high"]);
  });

  it("raises the voltage alarm at once, and clears it after ten good seconds in a row", () => {
    const low = { bits: 0x50005 };
    const good = { bits: 0x50000 };
    const readings = [low, good, good, low, ...Array.from({ length: 11 }, () => good)];
    expect(play(readings)).toEqual(["0 hardware.voltage.low", "14 hardware.voltage.normal"]);
  });

  it("does not treat a missing reading as good voltage", () => {
    expect(play([{ bits: 1 }, ...Array.from({ length: 30 }, () => ({ bits: null }))])).toEqual([
      "0 hardware.voltage.low",
    ]);
  });
});
