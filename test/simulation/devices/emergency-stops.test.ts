// What people can do during an emergency stop, and what they are told after it.
import type { DeviceSettings } from "@pi-controller/devices/contract";
import { clearStop, stopPins } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";

const node = { id: nodeIdOf(0) };
const name = "load";
const WIRED = { kind: "switch", gpio: 17 } as const;
const PLUG = { kind: "switch", mqtt: { tasmota: "plug" } } as const;

async function homeWith(settings: DeviceSettings) {
  const home = await Home.start(1, { isGuarded: false });
  const plug = home.broker.addPlug("plug", home.clock);
  home.setTemperature(15);
  await home.add("air", { kind: "sensor", chip: "bme280" });
  await home.add(name, settings);
  await home.run(1_000);
  return { home, isOn: () => plug.isOn || home.pins().level(17) === "high" };
}

async function stop(home: Home): Promise<void> {
  await home.call(stopPins, node);
  await home.run(2_000);
}

async function clear(home: Home): Promise<void> {
  await home.call(clearStop, node);
  await home.run(5_000);
}

describe("off during an emergency stop", () => {
  it.each([WIRED, PLUG])("keeps a rule from starting %j again", async (settings) => {
    const { home, isOn } = await homeWith(settings);
    await home.addRule("warm", {
      when: { type: "reading", device: "air", above: 20 },
      actions: [{ type: "set", device: name, value: "on" }],
    });
    await home.run(MINUTE_MS);
    home.setTemperature(25);
    await home.until(isOn);
    await stop(home);
    expect(await home.set(name, "off")).toMatchObject({ status: "stopped", values: { on: 0 } });
    await expect(home.set(name, "toggle")).rejects.toMatchObject({ details: { reason: "EMERGENCY_STOP" } });
    await clear(home);
    expect(isOn()).toBe(false);
  });

  it("keeps a thermostat off", async () => {
    const { home, isOn } = await homeWith(WIRED);
    await home.add("climate", { kind: "thermostat", sensor: "air", heat: name, target: 20 });
    await home.run(2 * MINUTE_MS);
    expect(isOn()).toBe(true);
    await stop(home);
    await home.set("climate", "off");
    await clear(home);
    await home.run(10 * MINUTE_MS);
    expect(isOn()).toBe(false);
  });

  it("does not move a servo afterwards", async () => {
    const { home } = await homeWith({ kind: "servo", gpio: 18 });
    await home.set(name, 90);
    await stop(home);
    await home.set(name, "off");
    await clear(home);
    expect((await home.state(name)).values).toEqual({});
  });
});

describe("an output that an emergency stop has switched off", () => {
  const LEFT_OFF = [expect.stringContaining("It was on before outputs were stopped")];
  const COOLERS = [WIRED, PLUG].map((each) => ({ ...each, class: "cooler" }) as const);
  const texts = async (home: Home) => (await home.problems()).map(({ text }) => text);

  async function stoppedWhileOn(settings: DeviceSettings, forSeconds?: number) {
    const made = await homeWith(settings);
    await made.home.set(name, "on", forSeconds);
    await made.home.run(1_000);
    await stop(made.home);
    return made;
  }

  async function reboot(home: Home): Promise<void> {
    await home.reboot();
    await home.finish(Promise.resolve());
    await home.run(MINUTE_MS);
  }

  it.each<DeviceSettings>([...COOLERS, WIRED, { ...WIRED, class: "outlet", afterRestart: "last" }])(
    "stays off as %j, and is a problem until somebody sets it",
    async (settings) => {
      const { home, isOn } = await stoppedWhileOn(settings);
      await clear(home);
      expect([isOn(), await texts(home)]).toEqual([false, LEFT_OFF]);
      await reboot(home);
      expect([isOn(), await texts(home)]).toEqual([false, LEFT_OFF]);
      await home.set(name, "off");
      await reboot(home);
      expect(await texts(home)).toEqual([]);
    },
  );

  it.each(COOLERS)("is a problem as %j after a power cut during the stop", async (settings) => {
    const { home, isOn } = await stoppedWhileOn(settings);
    await reboot(home);
    await clear(home);
    expect([isOn(), await texts(home)]).toEqual([false, LEFT_OFF]);
  });

  it("is no problem if somebody has switched it off during the stop", async () => {
    const { home } = await stoppedWhileOn(WIRED);
    await home.set(name, "off");
    await reboot(home);
    await clear(home);
    expect(await texts(home)).toEqual([]);
  });

  it.each([
    ["light", undefined],
    ["outlet", 600],
  ] as const)("is no problem as a %s that is on for %s seconds", async (each, forSeconds) => {
    const { home } = await stoppedWhileOn({ ...WIRED, class: each }, forSeconds);
    await clear(home);
    expect(await texts(home)).toEqual([]);
  });
});
