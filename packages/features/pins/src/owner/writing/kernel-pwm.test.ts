import { headerOf } from "@pi-controller/hardware";
import { simulatedPwm } from "@pi-controller/hardware/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { codeOf, OwnerFixture, originOf } from "../../testing/owner.fixture.ts";
import type { OwnedReservation } from "../pin-owner.ts";

// The kernel assigns such a pin to PWM once, at boot. Requesting it as a GPIO line undoes that permanently.
describe("pins that are dedicated to kernel PWM", () => {
  const pwm = simulatedPwm({ pins: headerOf({ family: "pi-4", gpioChips: [] }).pwm, fixedFunction: true });
  const mode = { kind: "pwm", method: "hardware", frequencyHz: 50, dutyCycle: 0.5 };
  let machine: OwnerFixture;
  let linesTaken: number;
  beforeEach(async () => {
    machine = new OwnerFixture();
    machine.pwm = pwm;
    await pwm.start(AbortSignal.timeout(1_000));
    await machine.begin();
    linesTaken = 0;
    machine.breakGpio([18], async () => {
      linesTaken++;
      throw new Error("GPIO18 was taken as a line");
    });
  });
  afterEach(async () => {
    expect(linesTaken).toBe(0);
    await machine.cleanUp();
    for (const { line } of pwm.outputs()) await pwm.end(line);
    await pwm.stop();
  });

  const reserve = (onExpire: "low" | "high" | "input" | "hold", more = {}) =>
    machine.reserve({ resource: "GPIO18", mode, onExpire, ...more });
  const duty = () => pwm.control.signalAt(18)?.dutyCycle ?? null;
  const drive = async ({ record: { id, token } }: OwnedReservation, dutyCycle: number) => {
    const write = { id, token: token ?? "", value: { dutyCycle } };
    const [result] = await machine.finish(machine.owner.write([write], originOf()));
    return result !== undefined && "error" in result ? result.error.code : "ok";
  };

  it("go low at the end of a lease, and still provide PWM for the next one", async () => {
    for (const onExpire of ["low", "input", "low"] as const) {
      const held = await reserve(onExpire);
      expect(duty()).toBe(0.5);
      expect(await drive(held, 0.25)).toBe("ok");
      expect(duty()).toBe(0.25);
      await machine.release(held);
      expect(duty()).toBeNull();
    }
  });

  it.each([
    ["high", 1],
    ["hold", 0.5],
  ] as const)("stay on where onExpire is %s, until the next lease", async (onExpire, left) => {
    await machine.release(await reserve(onExpire));
    expect(duty()).toBe(left);
    await machine.release(await reserve("low"));
    expect(duty()).toBeNull();
  });

  it("stay in their safe state after an emergency stop until they are written", async () => {
    const expected = { low: null, input: null, hold: null, high: 1 } as const;
    for (const [onExpire, still] of Object.entries(expected)) {
      const held = await reserve(onExpire as keyof typeof expected);
      await machine.finish(machine.owner.stop({ reason: "" }, originOf()));
      expect([onExpire, duty()]).toEqual([onExpire, still]);
      expect(await drive(held, 0.25)).toBe("FAILED_PRECONDITION");
      await machine.finish(machine.owner.clear(undefined, originOf()));
      expect([onExpire, duty()]).toEqual([onExpire, still]);
      expect(await drive(held, 0.25)).toBe("ok");
      expect(duty()).toBe(0.25);
      await machine.release(held);
    }
  });

  describe.each([
    ["low", 0],
    ["input", 0],
    ["high", 1],
  ] as const)("with an inverted signal and onExpire %s", (onExpire, dutyCycle) => {
    const reserveInverted = () => reserve(onExpire, { mode: { ...mode, inverted: true } });

    it(`keep their polarity at a duty cycle of ${dutyCycle} when the lease ends`, async () => {
      await machine.release(await reserveInverted());
      expect(pwm.control.signalAt(18)).toMatchObject({ dutyCycle, inverted: true });
    });

    it(`keep their polarity at a duty cycle of ${dutyCycle} during an emergency stop`, async () => {
      await reserveInverted();
      await machine.finish(machine.owner.stop({ reason: "" }, originOf()));
      expect(pwm.control.signalAt(18)).toMatchObject({ dutyCycle, inverted: true });
    });
  });

  it("are made safe at shutdown, and if a lease expired while the peer was killed", async () => {
    const held = await reserve("low", { ttlMs: 10_000, keep: true });
    await machine.end();
    expect(duty()).toBeNull();
    await machine.begin();
    expect(duty()).toBe(0.5);
    await machine.kill();
    expect(duty()).toBe(0.5);
    await machine.run(20_000);
    await machine.begin();
    expect(duty()).toBeNull();
    expect(await drive(held, 0.25)).toBe("ABORTED");
  });

  it("cannot be used as inputs, outputs or software PWM", async () => {
    for (const other of [{ kind: "input" }, { kind: "output" }, { ...mode, method: "software" }]) {
      const refused = machine.reserve({ resource: "GPIO18", mode: other });
      expect(await codeOf(refused)).toBe("FAILED_PRECONDITION");
    }
  });
});
