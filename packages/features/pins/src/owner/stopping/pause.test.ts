import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { codeOf, OwnerFixture } from "../../testing/owner.fixture.ts";

describe("pausing outputs", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  const pause = () => machine.finish(machine.service.pause("This node is restarting"));

  it("makes them safe, and rejects writes until they are resumed", async () => {
    const held = await machine.reserve({ resource: "GPIO17", onExpire: "low" });
    await machine.write(held, "high");
    await pause();
    expect(machine.drives(17)).toBe("low");
    expect(await machine.write(held, "high")).toBe("FAILED_PRECONDITION");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("FAILED_PRECONDITION");

    machine.service.resume();
    expect(machine.drives(17)).toBe("low");
    await machine.write(held, "high");
    expect(machine.drives(17)).toBe("high");
  });

  it("preserves kept values for the next start", async () => {
    const held = await machine.reserve({ resource: "GPIO17", onExpire: "low", keep: true, ttlMs: null });
    await machine.write(held, "high");
    await pause();
    await machine.end();
    machine.reboot();
    await machine.begin();
    expect(machine.drives(17)).toBe("high");
  });

  it("names a pin that fails to reach its safe state", async () => {
    await machine.reserve({ resource: "GPIO17", mode: { initial: "high" }, onExpire: "low" });
    const repair = machine.breakGpio([17]);
    await expect(pause()).rejects.toThrow("These pins did not reach their safe state: GPIO17");
    repair();
  });
});
