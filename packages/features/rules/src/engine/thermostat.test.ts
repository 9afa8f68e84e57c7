// Tests a thermostat's demands. test/simulation/devices/thermostats.test.ts tests how its output responds.

import { FIRST_VALUE_WITHIN_MS } from "@pi-controller/device-model/input";
import { describe, expect, it } from "vitest";
import type { RuleInput } from "../contract/index.ts";
import { HOUSE, MINUTE, TestHome } from "../testing/test-home.ts";

const basic = { sensor: "air", output: "heater", target: 20, hysteresis: 2 };

async function homeWith(
  thermostat: Partial<RuleInput["thermostat"]> = {},
  rule: Partial<RuleInput> = {},
): Promise<TestHome> {
  const home = await TestHome.start();
  await home.create({ thermostat: { ...basic, ...thermostat }, ...rule });
  return home;
}

describe("a thermostat", () => {
  it.each([
    ["heat", ["on", "keep", "keep", "off"]],
    ["cool", ["off", "keep", "keep", "on"]],
  ] as const)("that has to %s switches at the edges of its band", async (mode, expected) => {
    const home = await homeWith({ mode });
    const wanted: unknown[] = [];
    for (const reading of [19, 19.1, 20.9, 21]) {
      await home.feed("air", reading);
      wanted.push(home.wanted("heater"));
    }
    expect(wanted).toEqual(expected);
  });

  it("switches off when readings stop, even if the last one is redelivered", async () => {
    const home = await homeWith();
    await home.hold(10, 1);
    await home.clock.advance(38_000);
    home.setState("air", { ...home.devices.stateOf("air") });
    expect(home.wanted("heater")).toBe("on");
    await home.clock.advance(1_000);
    expect(home.wanted("heater")).toBe("off");
    expect((await home.rule()).problem).toBe("air has sent no reading for 40 seconds");
  });

  it("uses its last reading while reads fail, until it is stale", async () => {
    const home = await homeWith();
    await home.hold(10, 1);
    await home.fail("air");
    await home.clock.advance(38_000);
    expect([home.wanted("heater"), (await home.rule()).status]).toEqual(["on", "active"]);
    await home.clock.advance(1_000);
    expect([home.wanted("heater"), (await home.rule()).problem]).toEqual([
      "off",
      "air has failed: check its wiring",
    ]);
  });

  it("switches off immediately when its sensor is deleted", async () => {
    const home = await homeWith();
    await home.hold(10, 1);
    home.deleteDevice("air");
    expect(home.wanted("heater")).toBe("off");
  });

  it("stays off when its sensor returns with another unit and a reading", async () => {
    const home = await homeWith({}, { onStale: "on" });
    home.deleteDevice("air");
    home.setState("air", { status: "ok", values: { temperature: 10 } });
    const channels = [{ name: "temperature", type: "gauge", unit: "°F", decimals: 1 } as const];
    home.addDevice({ name: "air", displayName: "air", node: HOUSE, kind: "sensor", channels });
    const wanted = [home.wanted("heater")];
    await home.clock.advance(10 * MINUTE);
    expect([...wanted, home.wanted("heater")]).toEqual(["off", "off"]);
  });

  it("does not heat based on a stale reading", async () => {
    const home = await TestHome.start();
    await home.feed("air", 10);
    await home.clock.advance(60_000);
    await home.create({ thermostat: basic });
    expect(home.wanted("heater")).toBe("off");
  });

  it.each(["off", "on", "keep"] as const)(
    "follows onStale %s if its sensor never responds",
    async (onStale) => {
      const home = await homeWith({}, { onStale });
      expect(home.wanted("heater")).toBe("keep");
      await home.clock.advance(FIRST_VALUE_WITHIN_MS);
      expect(home.demands.get("heater")).toMatchObject({
        value: onStale,
        problem: "The state of air is unknown",
      });
    },
  );
});
