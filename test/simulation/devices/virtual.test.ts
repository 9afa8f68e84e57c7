import { deleteDevice, updateDevice, watchDevices } from "@pi-controller/devices/contract";
import { stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const holiday = { kind: "switch", virtual: true } as const;
const away = { kind: "number", min: -5, max: 20, step: 0.5, unit: "°C" } as const;

describe("virtual devices", () => {
  it("keep their values through an emergency stop and a crash", async () => {
    const home = await Home.start();
    await home.add("holiday", holiday);
    await home.add("away", away);
    await home.set("holiday", "on");
    await home.call(stopPins, { id: nodeIdOf(0), reason: "test" });
    await home.set("away", -2.5);
    await home.crash(1_000);
    expect(await home.state("holiday")).toMatchObject({ status: "ok", values: { on: 1 } });
    expect(await home.state("away")).toMatchObject({ status: "ok", values: { value: -2.5 } });
  });

  it("refuse a number that is out of range or between two steps", async () => {
    const home = await Home.start();
    await home.add("away", { ...away, initial: 8 });
    for (const value of [20.5, 7.25, "on"] as const)
      await expect(home.set("away", value)).rejects.toThrow("from -5 to 20, in steps of 0.5");
    expect((await home.state("away")).values).toEqual({ value: 8 });
  });

  it("give other nodes' rules their last value while their node is down, also after a restart", async () => {
    const home = await Home.start(2);
    await home.add("holiday", holiday, 1);
    await home.add("lamp", { kind: "switch", gpio: 17 });
    await home.run(1_000);
    const actions = [{ type: "set", device: "lamp", value: "on" } as const];
    await home.addRule("lamps", { when: { type: "change", device: "holiday", to: "on" }, actions });
    await home.set("holiday", "on");
    await home.run(1_000);
    home.kill(1);
    await home.run(60_000);
    expect(home.pins().level(17)).toBe("high");
    await home.end();
    await home.begin();
    await home.until(() => home.directory().stateOf("holiday").lastValues !== undefined);
    await home.run(60_000);
    expect(home.directory().stateOf("holiday")).toMatchObject({ status: "unknown", lastValues: { on: 1 } });
    expect((await home.rule("lamps")).problem).toBeNull();
  });

  it("keep their values when they move to another node", async () => {
    const home = await Home.start(2);
    await home.add("holiday", holiday);
    await home.add("away", away);
    await home.set("holiday", "on");
    await home.set("away", 12);
    await home.run(100);
    for (const name of ["holiday", "away"]) await home.call(updateDevice, { name, node: nodeIdOf(1) });
    expect([(await home.state("holiday")).values, (await home.state("away")).values]).toEqual([
      { on: 1 },
      { value: 12 },
    ]);
  });

  it("share card writes when a rule sets them all the time", async () => {
    const home = await Home.start();
    await home.add("level", { kind: "number", max: 1_000 });
    for (let value = 1; value <= 600; value++) {
      await home.directory().operate("level", { value }, { type: "rule", name: "busy" });
      await home.run(100);
    }
    await home.run(5_000);
    expect(home.machine().statesFile.writes).toBeLessThan(120);
    await home.crash();
    expect((await home.state("level")).values).toEqual({ value: 600 });
  });

  it("are stored in a form that a released node does not run", async () => {
    const home = await Home.start();
    await home.add("holiday", holiday);
    await home.add("away", away);
    expect(await home.names()).toEqual(["away", "holiday"]);
    await home.call(deleteDevice, { name: "away" });
    expect(JSON.parse(home.machine().definitionsFile.text ?? "")).toEqual({
      devices: [{ guarded: expect.objectContaining({ name: "holiday" }) }],
    });
  });
});

it("leaves virtual devices out of the stream unless it is asked for all kinds", async () => {
  const home = await Home.start();
  await home.add("holiday", holiday);
  const watched = async (filter: { kinds?: "all" }) =>
    (await home.call(watchDevices, filter)).changes[0]?.devices;
  expect(await watched({})).toEqual([]);
  expect(await watched({ kinds: "all" })).toMatchObject([{ name: "holiday" }]);
});
