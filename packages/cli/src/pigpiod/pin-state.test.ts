import { expect, it } from "vitest";
import { nearestFrequency } from "./pin-state.ts";

const byDma = { pwm: [{ maxFrequencyHz: 8_000 }] } as unknown as Parameters<typeof nearestFrequency>[0];

it("rounds a frequency above 100 Hz to one of pigpio's on a pin with PWM by DMA", () => {
  const wanted = [60, 110, 700, 20_000];
  expect(wanted.map((hertz) => nearestFrequency(byDma, hertz))).toEqual([60, 100, 800, 8_000]);
});
