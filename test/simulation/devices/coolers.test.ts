// A compressor that starts against pressure stalls, so a cooler rests even if it has no thermostat.
import type { DeviceSettings } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Scripts } from "../defaults/scripts.ts";
import { Home } from "./home.ts";

const name = "freezer";
const RULE = { type: "rule", name: "cheap-power" } as const;
const WIRED = { gpio: 17 };
const PLUG = { mqtt: { tasmota: "plug" } };

async function running(settings: Partial<DeviceSettings>) {
  const home = await Home.start();
  const plug = home.broker.addPlug("plug", home.clock);
  await home.add(name, { kind: "switch", class: "cooler", ...settings });
  await home.set(name, "on");
  await home.run(10_000);
  const isOn = () => (settings.mqtt ? plug.isOn : home.pins().level(17) === "high");
  /** Whether it is on after four minutes, and after six. */
  async function laterStates(): Promise<boolean[]> {
    await home.run(4 * MINUTE_MS);
    const early = isOn();
    await home.run(2 * MINUTE_MS);
    return [early, isOn()];
  }
  const setByRule = (value: "on" | "off") => home.finish(home.directory().operate(name, { value }, RULE));
  return { home, isOn, laterStates, plug, setByRule };
}

describe.each([
  ["wired cooler", WIRED],
  ["cooler on a plug", PLUG],
])("a %s without a thermostat", (_what, connection) => {
  it("rests before it follows a rule's command", async () => {
    const { laterStates, setByRule } = await running(connection);
    await setByRule("off");
    expect((await setByRule("on")).reason?.source).toBe("shortest-time");
    expect(await laterStates()).toEqual([false, true]);
  });

  it("rests before a standing rule restarts it after an emergency stop", async () => {
    const { home, laterStates } = await running(connection);
    await home.add("away", { kind: "switch", virtual: true });
    await home.addRule("cool", {
      while: { device: "away", is: "off" },
      keep: [{ device: name, value: "on" }],
    });
    await home.call(stopPins, { id: nodeIdOf(0) });
    await home.call(clearStop, { id: nodeIdOf(0) });
    expect(await laterStates()).toEqual([false, true]);
  });

  it("rests before it comes back after a power cut", async () => {
    const { home, laterStates, plug } = await running(connection);
    await home.reboot(async () => plug.switch(false));
    expect(await laterStates()).toEqual([false, true]);
  });

  it("starts at once for a person", async () => {
    const { home, isOn } = await running(connection);
    await home.set(name, "off");
    await home.set(name, "on");
    expect(isOn()).toBe(true);
  });
});

it("rests a cooler with afterRestart: off after a crash, although it last saved its state before the boot", async () => {
  const { home, laterStates } = await running({ ...WIRED, afterRestart: "off" });
  await home.set(name, "off", 10);
  await home.run(20_000);
  await home.reboot();
  await home.add("away", { kind: "switch", virtual: true });
  await home.addRule("cool", { while: { device: "away", is: "off" }, keep: [{ device: name, value: "on" }] });
  expect(await laterStates()).toEqual([false, true]);
  await home.crash();
  expect(await laterStates()).toEqual([false, true]);
});

describe("a cooler on a plug", () => {
  async function afterFlicker() {
    const cooler = await running(PLUG);
    cooler.plug.setOnline(false);
    cooler.plug.switch(false);
    await cooler.home.run(5_000);
    cooler.plug.setOnline(true);
    return cooler;
  }

  it("rests after the plug's own power cut", async () => {
    expect(await (await afterFlicker()).laterStates()).toEqual([false, true]);
  });

  it("comes back although its peer crashes during the rest", async () => {
    const { home, laterStates } = await afterFlicker();
    await home.run(10_000);
    home.kill();
    await home.begin();
    expect(await laterStates()).toEqual([false, true]);
  });

  it("rests if the plug answers only after its node has booted", async () => {
    const { home, laterStates, plug } = await running({ ...PLUG, afterRestart: "last" });
    await home.reboot(async () => {
      plug.setOnline(false);
      plug.switch(false);
    });
    await home.run(20_000);
    plug.setOnline(true);
    expect(await laterStates()).toEqual([false, true]);
  });

  it("is not interrupted for a rest if it has run through its node's reboot", async () => {
    const { home, laterStates, plug } = await running({ ...PLUG, afterRestart: "last" });
    await home.reboot();
    await laterStates();
    expect(plug.switchings).toHaveLength(1);
  });
});

describe("a scripted cooler whose state is unknown after a boot", () => {
  async function afterBoot(how: "shutdown" | "power cut") {
    const home = await Home.start();
    const scripts = new Scripts(home.clock);
    home.commands = async () => scripts.portFor(home.clock);
    const service = scripts.serviceOf(name);
    await home.add(name, { kind: "switch", class: "cooler", source: "command", command: "relay $STATE" });
    await home.set(name, "on");
    await home.run(10_000);
    await home.reboot(async () => service.end(how), how);
    await home.run(4 * MINUTE_MS);
    return { home, service };
  }

  it("rests before it is switched on again", async () => {
    const { home, service } = await afterBoot("power cut");
    const early = service.isOn;
    await home.run(2 * MINUTE_MS);
    expect([early, service.isOn]).toEqual([false, true]);
  });

  it("is not interrupted for that rest", async () => {
    expect((await afterBoot("shutdown")).service.isOn).toBe(true);
  });

  it.each<[string, (home: Home) => Promise<unknown>]>([
    ["a person", (home) => home.set(name, "off")],
    ["an emergency stop", (home) => home.call(stopPins, { id: nodeIdOf(0) })],
  ])("is switched off by %s during that rest", async (_who, switchOff) => {
    const { home, service } = await afterBoot("shutdown");
    await switchOff(home);
    expect(service.isOn).toBe(false);
  });
});
