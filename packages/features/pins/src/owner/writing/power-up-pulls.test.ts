import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { codeOf, OwnerFixture, originOf } from "../../testing/owner.fixture.ts";

/** The levels of undriven pins, as on a Pi that has just been switched on. */
const atPowerUp = { 4: "high", 17: "low" } as const;

// Without a pull resistor, a transistor's gate floats, and its load may be on.
describe("a pin whose safe state is input returns to its power-up pull", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  /** Both pins, driven to the opposite of their power-up levels. */
  const reserve = (more = {}) =>
    Promise.all([
      machine.reserve({ resource: "GPIO4", mode: { initial: "low" }, ttlMs: 5_000, ...more }),
      machine.reserve({ resource: "GPIO17", mode: { initial: "high" }, ttlMs: 5_000, ...more }),
    ]);
  const levels = () => ({ 4: machine.level(4), 17: machine.level(17) });

  const ways: Record<string, () => Promise<unknown>> = {
    "the end of a lease": () => machine.run(6_000),
    "an emergency stop": () => machine.finish(machine.owner.stop({ reason: "" }, originOf())),
    "the peer shuts down": () => machine.end(),
  };

  it.each(Object.entries(ways))("after %s", async (_, end) => {
    await reserve();
    expect(levels()).toEqual({ 4: "low", 17: "high" });
    await end();
    expect(levels()).toEqual(atPowerUp);
  });

  it("after a release, even if it was an input with another pull", async () => {
    for (const held of await reserve()) await machine.release(held);
    expect(levels()).toEqual(atPowerUp);
    for (const pull of ["none", "up", "down"]) {
      for (const held of await reserve({ mode: { kind: "input", pull } })) await machine.release(held);
      expect(levels()).toEqual(atPowerUp);
    }
  });

  it("after a watchdog timeout", async () => {
    await reserve({ watchdogMs: 200, ttlMs: null });
    await machine.run(300);
    expect(levels()).toEqual(atPowerUp);
  });

  it("after a restart that finds the lease expired", async () => {
    await reserve();
    await machine.kill();
    expect(levels()).toEqual({ 4: "low", 17: "high" });
    await machine.run(10_000);
    await machine.begin();
    expect(levels()).toEqual(atPowerUp);
  });

  it("after PWM", async () => {
    for (const held of await reserve({
      mode: { kind: "pwm", method: "software", frequencyHz: 1, dutyCycle: 1 },
    }))
      await machine.release(held);
    expect(levels()).toEqual(atPowerUp);
  });

  it("after a failed grant", async () => {
    let calls = 0;
    const repair = machine.breakGpio([17], async () => {
      if (++calls > 1) repair();
      throw new Error("The line is there, and an answer is not");
    });
    expect(await codeOf(machine.reserve({ resource: "GPIO17", mode: { initial: "high" } }))).toBe(
      "UNAVAILABLE",
    );
    await machine.run(60_000);
    expect(levels()).toEqual(atPowerUp);
    expect(await machine.list()).toEqual([]);
  });
});
