import { createDevice, type DeviceSettings, updateDevice } from "@pi-controller/devices/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import type { Board } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { backUp, recover } from "./backups.ts";
import { Home } from "./home.ts";
import { GONE_MS, move } from "./moves.ts";

const PI_4 = { family: "pi-4", gpioChips: [] } as unknown as Board;
const heater = { kind: "switch", class: "heater", gpio: 17, activeLow: true } as const;

/** @param existing devices from before the refusal, by name */
async function homeWith(existing: Record<string, DeviceSettings> = {}, nodes = 1): Promise<Home> {
  const home = await Home.start(nodes);
  for (const [name, settings] of Object.entries(existing)) await home.add(name, settings);
  home.knownBoard = PI_4;
  return home;
}

const problemsOf = async (home: Home) => (await home.problems()).map(({ key }) => key);

describe("a pin whose pull means on", () => {
  it.each<[DeviceSettings, string]>([
    [heater, "gpio"],
    [{ kind: "switch", class: "valve", gpio: 5 }, "gpio"],
    [{ kind: "switch", gpio: 5, interlock: "motor" }, "gpio"],
    [{ kind: "switch", gpio: 5, pulseMs: 500 }, "gpio"],
    [{ kind: "dimmer", class: "pump", gpio: 18, activeLow: true }, "gpio"],
    [{ kind: "cover", openGpio: 23, closeGpio: 6, travelSeconds: 20 }, "closeGpio"],
    [{ kind: "cover", gpio: 4, contactGpio: 23, travelSeconds: 20 }, "gpio"],
  ])("is refused for %j", async (settings, field) => {
    const home = await homeWith();
    await expect(home.add("load", settings)).rejects.toMatchObject({ details: { fields: [{ field }] } });
    expect(await home.names()).toEqual([]);
  });

  it("is refused with the free pins that work", async () => {
    const home = await homeWith({ door: { kind: "contact", gpio: 5 } });
    await expect(home.add("heater", heater)).rejects.toThrow(/pulled up: GPIO4, GPIO6$/);
  });

  it("is accepted for a light, which is no problem", async () => {
    const home = await homeWith();
    await home.add("lamp", { ...heater, class: "light" });
    expect(await problemsOf(home)).toEqual([]);
  });

  it.each<[Partial<DeviceSettings>, object]>([
    [{ class: "light" }, { class: "heater" }],
    [{ gpio: 5 }, { gpio: 17 }],
    [{ activeLow: false }, { activeLow: true }],
    [{}, { gpio: 27 }],
  ])("is refused when a heater with %j gets %j", async (before, change) => {
    const home = await homeWith({ heater: { ...heater, ...before } });
    await expect(home.call(updateDevice, { name: "heater", ...change })).rejects.toThrow("at power-on");
  });

  it("is refused for a heater that moves onto it", async () => {
    const home = await homeWith({ heater: { ...heater, gpio: 5 } }, 2);
    const moved = home.call(updateDevice, { name: "heater", node: nodeIdOf(1), gpio: 17 });
    await expect(moved).rejects.toThrow("at power-on");
  });

  it("is refused for a node that is down", async () => {
    const home = await homeWith({}, 2);
    home.kill(1);
    await home.run(GONE_MS);
    const added = home.call(createDevice, {
      ...heater,
      name: "heater",
      node: nodeIdOf(1),
      allowPending: true,
    });
    await expect(added).rejects.toThrow("at power-on");
  });
});

describe.each<[string, string, (home: Home, mode?: "cool") => Promise<unknown>]>([
  [
    "thermostat",
    "heat",
    (home, mode) =>
      home.add("climate", { kind: "thermostat", sensor: "air", [mode ?? "heat"]: "load", target: 10 }),
  ],
  [
    "thermostat rule",
    "thermostat.output",
    (home, mode) =>
      home.addRule("climate", { thermostat: { sensor: "air", output: "load", target: 10, mode } }),
  ],
])("a %s whose output has no class", (_what, field, addThermostat) => {
  const air = { kind: "sensor", chip: "bme280" } as const;
  const load = { ...heater, class: undefined };

  /** From before the refusal. */
  async function stored(): Promise<Home> {
    const home = await homeWith({ air, load }, 2);
    home.knownBoard = undefined;
    await addThermostat(home);
    home.knownBoard = PI_4;
    return home;
  }

  it("cannot heat with a pin whose pull means on", async () => {
    await expect(addThermostat(await homeWith({ air, load }))).rejects.toMatchObject({
      details: { fields: [{ field, message: expect.stringMatching(/^load needs another pin.*GPIO5/) }] },
    });
  });

  it("can cool with such a pin", async () => {
    await expect(addThermostat(await homeWith({ air, load }), "cool")).resolves.toBeDefined();
  });

  it("keeps its output from being rewired to such a pin", async () => {
    const home = await homeWith({ air, load: { ...load, gpio: 5 } });
    await addThermostat(home);
    await expect(home.call(updateDevice, { name: "load", gpio: 17 })).rejects.toThrow("at power-on");
  });

  it("is a problem if it has such a pin already", async () => {
    expect(await problemsOf(await stored())).toContain("pulled on load");
  });

  it("follows a move of such an output", async () => {
    const home = await stored();
    await move(home, "load", 1);
    await home.run(GONE_MS);
    expect((await home.problems(1)).map(({ key }) => key)).toContain("pulled on load");
  });
});

describe("a heater that has such a pin already", () => {
  it("is a problem until it is rewired", async () => {
    const home = await homeWith({ heater });
    expect(await problemsOf(home)).toEqual(["pulled on heater"]);
    await home.call(updateDevice, { name: "heater", gpio: 5 });
    expect(await problemsOf(home)).toEqual([]);
  });

  it.each<[string, (home: Home) => Promise<unknown>]>([
    ["a reboot", (home) => home.reboot()],
    ["an unrelated edit", (home) => home.call(updateDevice, { name: "heater", maxOnSeconds: 600 })],
    ["a move", (home) => move(home, "heater", 1)],
  ])("works after %s", async (_event, happen) => {
    const home = await homeWith({ heater }, 2);
    await happen(home);
    await home.mesh.connectAll();
    await home.run(GONE_MS);
    expect((await home.set("heater", "on")).values).toEqual({ on: 1 });
  });

  it.each(["restore", "replacement"] as const)("works after a %s", async (occasion) => {
    const backup = await backUp(await homeWith({ heater }));
    const home = await homeWith();
    await recover(home, backup, { occasion });
    expect((await home.set("heater", "on")).values).toEqual({ on: 1 });
    expect(await problemsOf(home)).toEqual(["pulled on heater"]);
  });
});
