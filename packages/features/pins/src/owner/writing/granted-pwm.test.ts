import { headerOf, type PwmDriver } from "@pi-controller/hardware";
import { simulatedPwm } from "@pi-controller/hardware/testing";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { codeOf, OwnerFixture, originOf } from "../../testing/owner.fixture.ts";

// The first release let the hardware round: with pigpiod, 300 Hz became 320 Hz.
describe("a granted PWM setting that would now be rejected", () => {
  const inner = simulatedPwm({ pins: headerOf({ family: "pi-4", gpioChips: [] }).pwm });
  let isExact = false;
  const set: PwmDriver["set"] = async (line, method, setting, granted) => {
    if (isExact && setting.frequencyHz === 300 && granted?.frequencyHz !== 300) {
      throw new MeshError("OUT_OF_RANGE", "The closest possible is 320 Hz");
    }
    return inner.set(line, method, setting);
  };
  const mode = { kind: "pwm", method: "hardware", frequencyHz: 300, dutyCycle: 0.5 };
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await inner.start(AbortSignal.timeout(1_000));
    machine.pwm = { ...inner, outputs: () => inner.outputs(), end: (...asked) => inner.end(...asked), set };
    await machine.begin();
  });
  afterEach(async () => {
    isExact = false;
    await machine.cleanUp();
    await inner.stop();
  });

  /** Frequency in Hz, and duty cycle in percent. */
  const signal = () => {
    const { frequencyHz = 0, dutyCycle = 0 } = inner.control.signalAt(18) ?? {};
    return [Math.round(frequencyHz), Math.round(dutyCycle * 100)];
  };

  it("keeps running after an upgrade, and accepts new duty cycles", async () => {
    const held = await machine.reserve({ resource: "GPIO18", mode, ttlMs: null });
    isExact = true;
    await machine.restart();
    expect(signal()).toEqual([300, 50]);
    const write = { id: held.record.id, token: held.record.token ?? "", value: { dutyCycle: 0.25 } };
    expect(await machine.finish(machine.owner.write([write], originOf()))).not.toContainEqual(
      expect.objectContaining({ error: expect.anything() }),
    );
    expect(signal()).toEqual([300, 25]);
    await machine.release(held);
    expect(await codeOf(machine.reserve({ resource: "GPIO18", mode }))).toBe("OUT_OF_RANGE");
  });
});
