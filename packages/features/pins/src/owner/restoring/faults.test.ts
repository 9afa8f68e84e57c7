import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { codeOf, OwnerFixture, originOf } from "../../testing/owner.fixture.ts";

describe("a hardware failure", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  it("is reported to the writer, in the pin's state and in one event, and keeps the lease", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    machine.simulation.pins.failWrites(18, 2);
    expect(await machine.write(held, "high")).toBe("UNAVAILABLE");
    expect((await machine.list())[0]?.observed.fault).toContain("GPIO18");
    expect(machine.told("gpio.hardware.failed")).toMatchObject([{ resource: "GPIO18" }]);
    // The line is set up again, which succeeds.
    expect(await machine.write(held, "high")).toBe("ok");
    expect((await machine.list())[0]?.observed).toMatchObject({ fault: null, level: "high" });
    expect(machine.told("gpio.hardware.failed")).toHaveLength(1);
  });

  it("blocks a pin for others until its safe state has been set", async () => {
    const held = await machine.reserve({ resource: "GPIO18", onExpire: "low" });
    await machine.write(held, "high");
    const works = machine.breakGpio();
    expect(await codeOf(machine.release(held))).toBe("UNAVAILABLE");
    expect(machine.level(18)).toBe("high");
    expect(await machine.write(held, "high")).toBe("ABORTED");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }, originOf("bob")))).toBe("ALREADY_EXISTS");
    // A restart does not revive the lease.
    await machine.restart();
    expect(await machine.list()).toEqual([]);
    works();
    await machine.run(2 * 60_000);
    expect(machine.level(18)).toBe("low");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }, originOf("bob")))).toBe("ok");
    expect(machine.told("gpio.reservation.ended")).toHaveLength(1);
  });

  it("during an emergency stop is retried until the outputs are stopped", async () => {
    const bad = await machine.reserve({ resource: "GPIO18", onExpire: "low" });
    const good = await machine.reserve({ resource: "GPIO17", onExpire: "low" });
    await machine.write(bad, "high");
    await machine.write(good, "high");
    const works = machine.breakGpio([18]);
    await machine.finish(machine.owner.stop({ reason: "" }, originOf()));
    expect([machine.level(18), machine.level(17)]).toEqual(["high", "low"]);
    works();
    await machine.run(2 * 60_000);
    expect(machine.level(18)).toBe("low");
  });

  it("during setup fails the grant, and leaves no trace of it", async () => {
    machine.simulation.pins.take(18, "another program");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("FAILED_PRECONDITION");
    expect(await machine.list()).toEqual([]);
    machine.simulation.pins.take(18, null);
    await machine.restart();
    expect(await machine.list()).toEqual([]);
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("ok");
  });

  it("neither prevents startup nor ends leases", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: null });
    await machine.write(held, "high");
    await machine.kill();
    const works = machine.breakGpio();
    await machine.begin();
    expect((await machine.list())[0]?.observed.fault).not.toBeNull();
    expect(await machine.write(held, "high")).toBe("UNAVAILABLE");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }, originOf("bob")))).toBe("ALREADY_EXISTS");
    works();
    await machine.run(2 * 60_000);
    expect(machine.level(18)).toBe("high");
    expect(await machine.write(held, "low")).toBe("ok");
  });

  it("is reported when a driver call times out", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    const works = machine.breakGpio(undefined, () => new Promise(() => {}));
    expect(await machine.write(held, "high")).toBe("UNAVAILABLE");
    works();
    expect(await machine.write(held, "high")).toBe("ok");
  });

  it("is not reported for an unsupported value", async () => {
    const pwm = await machine.reserve({ resource: "GPIO12", mode: { kind: "pwm", frequencyHz: 50 } });
    const { id, token } = pwm.record;
    const write = { id, token: token ?? "", value: { frequencyHz: 20_000_000 } };
    expect(await machine.finish(machine.owner.write([write], originOf()))).toMatchObject([
      { error: { code: "OUT_OF_RANGE" } },
    ]);
    expect((await machine.list())[0]?.observed).toMatchObject({ fault: null, frequencyHz: 50 });
  });

  it("does not leak internal error details to the caller", async () => {
    const held = await machine.reserve({ resource: "GPIO18" });
    machine.breakGpio(undefined, async () => {
      throw new TypeError("cannot read properties of undefined (reading 'handle')");
    });
    const { id, token } = held.record;
    const write = { id, token: token ?? "", value: { level: "high" } } as const;
    const [result] = await machine.finish(machine.owner.write([write], originOf()));
    expect(result).toMatchObject({ error: { code: "UNAVAILABLE" } });
    expect(JSON.stringify(result)).not.toContain("undefined");
  });

  it("does not lose an acknowledged grant when saving the end of another fails", async () => {
    const held = await machine.reserve({ resource: "GPIO18", ttlMs: 1_000 });
    machine.disk.isFull = true;
    await machine.run(1_000);
    expect(await machine.write(held, "high")).toBe("ABORTED");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).not.toBe("ok");
    machine.disk.isFull = false;
    await machine.run(2 * 60_000);
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("ok");
  });
});
