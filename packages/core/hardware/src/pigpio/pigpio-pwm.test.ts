import { describe, expect, it } from "vitest";
import type { PigpioConnection, Request } from "./pigpio-connection.ts";
import { nearestSteps, pigpioPwm, sampleIntervalOf } from "./pigpio-pwm.ts";
import { type Command, command } from "./wire.ts";

/** The commands that make the daemon drive pins. `test/timed/pigpio.test.ts` tests a real daemon. */
const DRIVING: readonly Command[] = [command.PWM, command.HP, command.WRITE, command.MODES, command.PFS];

async function make() {
  const told: Command[] = [];
  const request: Request = async (which) => {
    told.push(which);
    return which === command.PFG ? 800 : which === command.PRRG ? 250 : 0;
  };
  const connection = { request, addUser() {} } as unknown as PigpioConnection;
  const driver = pigpioPwm({ connection }, { pins: [{ gpio: 12, channel: "pwm0" }], lines: [17] });
  await driver.start(AbortSignal.timeout(1_000));
  return { driver, driven: () => told.splice(0).filter((which) => DRIVING.includes(which)) };
}

describe("a PWM setting that pigpiod cannot generate", () => {
  it.each([
    ["software", 17, 300, 0.5],
    ["software", 17, 8_000, 0.5],
    ["hardware", 12, 1.4, 0.5],
  ] as const)("is rejected before the pin is driven (%s on GPIO%i, %s Hz)", async (...asked) => {
    const [method, line, frequencyHz, dutyCycle] = asked;
    const { driver, driven } = await make();
    const calm = { frequencyHz: 100, dutyCycle: 0, inverted: true };
    for (const isRunning of [false, true]) {
      if (isRunning) await driver.set(line, method, calm);
      driven();
      const setting = { frequencyHz, dutyCycle, inverted: true };
      await expect(driver.set(line, method, setting)).rejects.toThrow("closest possible");
      expect(driven()).toEqual([]);
    }
  });

  it("uses the nearest frequency if it was already granted", async () => {
    const { driver } = await make();
    const granted = { frequencyHz: 300, dutyCycle: 0.5, inverted: false };
    const became = await driver.set(17, "software", granted, granted);
    expect(became.frequencyHz).toBe(320);
    await expect(driver.set(17, "software", { ...granted, frequencyHz: 600 }, granted)).rejects.toThrow(
      "500 Hz",
    );
  });
});

describe("pigpio's DMA PWM frequencies", () => {
  it.each([
    [5, 300, 320, 625],
    [5, 9_000, 8_000, 25],
    [5, 50, 50, 4_000],
    // Equally close to 1000 and 2000.
    [5, 1_500, 1_600, 125],
    [5, 650, 800, 250],
    [1, 300, 250, 4_000],
    [10, 300, 250, 400],
  ])(
    "at a sample interval of %s us, %s Hz becomes %s Hz with %s steps",
    (sampleUs, wanted, frequencyHz, range) => {
      expect(nearestSteps(wanted, sampleUs)).toEqual({ frequencyHz, range });
    },
  );

  it("reveal the daemon's sample interval, even when rounded", () => {
    for (const sampleUs of [1, 2, 4, 5, 8, 10]) {
      for (const wanted of [8_000, 1_234, 50, 1]) {
        expect(sampleIntervalOf(nearestSteps(wanted, sampleUs))).toBe(sampleUs);
      }
    }
  });
});
