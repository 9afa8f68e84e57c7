import { deleteDevice } from "@pi-controller/devices/contract";
import { disableRule } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const GONE_MS = 30_000;

/** The second node has lost power while a rule kept its valve open. The valve has closed since, and the freezer still runs. */
async function unpluggedShed({ hasWiredOutput = false, isRuleEnabled = true } = {}) {
  const home = await Home.start(2);
  const valve = home.broker.addPlug("valve", home.clock);
  const freezer = home.broker.addPlug("freezer", home.clock);
  await home.add("valve", { kind: "switch", class: "valve", mqtt: { tasmota: "valve" } }, 1);
  await home.add("freezer", { kind: "switch", mqtt: { tasmota: "freezer" } }, 1);
  await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" }, 1);
  if (hasWiredOutput) await home.add("lamp", { kind: "switch", gpio: 17 }, 1);
  await home.set("freezer", "on");
  await home.addRule("water", {
    enabled: isRuleEnabled,
    while: { device: "air", above: 10 },
    keep: [{ device: "valve", value: "on" }],
  });
  await home.run(10_000);
  home.kill(1);
  valve.switch(false);
  await home.run(GONE_MS);
  for (const plug of [valve, freezer]) plug.switchings.length = 0;
  return { freezer, home, valve };
}

/** Boots the second node, whose pins wait for nobody. @returns a function that ends its wait for the other nodes */
async function boot(home: Home): Promise<() => Promise<void>> {
  const caughtUp = Promise.withResolvers<void>();
  home.caughtUp = caughtUp.promise;
  home.stopsChecked = Promise.resolve();
  home.machine(1).bootId += " again";
  await home.begin(1);
  await home.run(10_000);
  return () => {
    caughtUp.resolve();
    return home.run(GONE_MS);
  };
}

describe("a returning node whose outputs are all on MQTT", () => {
  it("switches nothing for a rule that was disabled meanwhile", async () => {
    const { freezer, home, valve } = await unpluggedShed();
    await home.call(disableRule, { name: "water" });
    const endWait = await boot(home);
    await home.mesh.connectAll();
    await home.run(500);
    await endWait();
    expect([valve.switchings, freezer.switchings, freezer.isOn]).toEqual([[], [], true]);
  });

  it("runs its rules after the wait if no other node has answered", async () => {
    const { home, valve } = await unpluggedShed();
    const endWait = await boot(home);
    const wasOn = valve.isOn;
    await endWait();
    expect([wasOn, valve.isOn]).toEqual([false, true]);
  });

  it("closes a valve that it finds open, without waiting for the other nodes", async () => {
    const { freezer, home, valve } = await unpluggedShed();
    valve.switch(true);
    const endWait = await boot(home);
    expect([valve.isOn, freezer.switchings]).toEqual([false, []]);
    await endWait();
    expect(valve.isOn).toBe(true);
  });

  it("leaves a freezer on if it is shut down during the wait", async () => {
    const { freezer, home } = await unpluggedShed();
    await boot(home);
    await home.end(1);
    await home.run(10 * GONE_MS);
    expect([freezer.switchings, freezer.isOn]).toEqual([[], true]);
  });

  it("does not wait without an enabled rule", async () => {
    const { home } = await unpluggedShed({ isRuleEnabled: false });
    await boot(home);
    expect(home.directory(1).stateOf("freezer")).toMatchObject({ status: "ok", values: { on: 1 } });
  });
});

it("a returning node with only a virtual switch starts its rules after the wait", async () => {
  const home = await Home.start(2);
  await home.add("wanted", { kind: "switch", virtual: true, afterRestart: "off" }, 1);
  await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" }, 1);
  await home.addRule("water", {
    while: { device: "air", above: 10 },
    keep: [{ device: "wanted", value: "on" }],
  });
  await home.run(10_000);
  home.kill(1);
  await home.run(10 * GONE_MS);
  const isOn = () => home.directory(1).stateOf("wanted")?.values["on"] === 1;
  const endWait = await boot(home);
  const wasOn = isOn();
  await endWait();
  expect([wasOn, isOn()]).toEqual([false, true]);
});

it("a returning node with a wired output waits no longer than its pins", async () => {
  const { home, valve } = await unpluggedShed({ hasWiredOutput: true });
  await boot(home);
  expect(valve.isOn).toBe(true);
});

it.each([
  ["leaves a plug with a block on if it was running", "on", true],
  ["switches a plug with a block off if it has come on by itself", "off", false],
] as const)("a node that waits for the mesh %s", async (_claim, before, isOn) => {
  const { freezer, home } = await unpluggedShed();
  const endWait = await boot(home);
  await home.mesh.connectAll();
  await endWait();
  await home.addRule("frost", { while: { device: "air", below: -5 }, block: ["freezer"] });
  await home.run(GONE_MS);
  await home.set("freezer", before);
  home.kill(1);
  await home.run(10 * GONE_MS);
  freezer.switch(true);
  await boot(home);
  expect(freezer.isOn).toBe(isOn);
});

describe("a returning node whose thermostat switches a plug", () => {
  async function coldShed(settings: { readonly class?: "heater" } = { class: "heater" }) {
    const home = await Home.start(2);
    const heater = home.broker.addPlug("heater", home.clock);
    await home.add("heater", { kind: "switch", ...settings, mqtt: { tasmota: "heater" } }, 1);
    await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" }, 1);
    const regulation = {
      sensor: "air",
      output: "heater",
      minOffSeconds: 0,
      schedule: [{ at: "07:00", target: 25 }],
    };
    await home.add("climate", { kind: "thermostat", ...regulation }, 1);
    await home.run(10_000);
    home.kill(1);
    heater.switch(false);
    await home.run(GONE_MS);
    heater.switchings.length = 0;
    return { heater, home };
  }

  it("does not heat if the thermostat was deleted meanwhile", async () => {
    const { heater, home } = await coldShed();
    await home.call(deleteDevice, { name: "climate", force: true });
    const endWait = await boot(home);
    await home.mesh.connectAll();
    await home.run(500);
    await endWait();
    expect(heater.switchings).toEqual([]);
  });

  it("switches the plug off during the wait if it has come back on", async () => {
    const { heater, home } = await coldShed();
    heater.switch(true);
    await boot(home);
    expect(heater.isOn).toBe(false);
  });

  it("switches a plug without a class off during the wait too", async () => {
    const { heater, home } = await coldShed({});
    heater.switch(true);
    await boot(home);
    expect(heater.isOn).toBe(false);
  });

  it("heats after the wait if no other node has answered", async () => {
    const { heater, home } = await coldShed();
    const endWait = await boot(home);
    const wasOn = heater.isOn;
    await endWait();
    expect([wasOn, heater.isOn]).toEqual([false, true]);
  });
});
