import {
  type DeviceSettings,
  type DeviceUpdate,
  describeState,
  getDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { expect, it } from "vitest";
import { Home } from "./home.ts";

const lampOn = [{ type: "set", device: "lamp", value: "on" } as const];

it("reads a motion sensor as active high, also after a restart", async () => {
  const home = await Home.start();
  const settings = { kind: "contact", class: "motion", gpio: 4 } as const;
  expect(describeState(await home.add("hall", settings))).toBe("clear");
  await home.crash();
  home.pins().set(4, "high");
  await home.run(100);
  const device = await home.call(getDevice, { name: "hall" });
  expect([describeState(device), device.settings]).toEqual(["detected", settings]);
});

it("moves a motion sensor without adding the wiring that its class implies", async () => {
  const home = await Home.start(2);
  const settings = { kind: "contact", class: "motion", gpio: 4 } as const;
  await home.add("hall", settings);
  await home.run(1_000);
  const moved = await home.call(updateDevice, { name: "hall", node: nodeIdOf(1) }, { at: 1 });
  expect(moved.settings).toEqual(settings);
});

it.each<[DeviceSettings["class"], Omit<DeviceUpdate, "name">, number]>([
  [undefined, { class: "motion" }, 0],
  ["motion", { class: "door" }, 1],
  ["occupancy", { unset: ["class"] }, 1],
  [undefined, { class: "motion", activeLow: false }, 1],
])(
  "reads a high level on a contact of class %s after the update %j as %i",
  async (before, update, closed) => {
    const home = await Home.start();
    await home.add("hall", { kind: "contact", class: before, gpio: 4 });
    await home.call(updateDevice, { name: "hall", ...update });
    home.pins().set(4, "high");
    await home.run(200);
    expect((await home.state("hall")).values).toEqual({ closed });
  },
);

it("keeps firing a rule that uses a word of the earlier class", async () => {
  const home = await Home.start();
  await home.add("lamp", { kind: "switch", gpio: 17 });
  await home.add("floor", { kind: "contact", class: "leak", gpio: 27 });
  await home.addRule("warn", { when: { type: "change", device: "floor", to: "wet" }, actions: lampOn });
  await home.call(updateDevice, { name: "floor", class: "smoke" });
  home.pins().set(27, "low");
  await home.run(200);
  expect(home.pins().level(17)).toBe("high");
  expect(await home.rule("warn")).toMatchObject({
    status: "active",
    text: "When floor detects smoke, switch lamp on.",
  });
});

it("refuses a new rule with a word of another class", async () => {
  const home = await Home.start();
  await home.add("lamp", { kind: "switch", gpio: 17 });
  await home.add("hall", { kind: "contact", class: "motion", gpio: 4 });
  const when = { type: "change", device: "hall", to: "open" } as const;
  await expect(home.addRule("light", { when, actions: lampOn })).rejects.toThrow("clear or detected");
});

it("applies display names and the hidden flag to existing channels only", async () => {
  const home = await Home.start();
  const channels = { count: { displayName: "Garden" }, rate: { hidden: true } };
  expect(describeState(await home.add("tap", { kind: "counter", gpio: 27, channels }))).toBe("Garden 0");
  await expect(home.call(updateDevice, { name: "tap", channels: { flow: {} } })).rejects.toThrow(
    "channels.flow",
  );
});

const FLOAT = { kind: "contact", class: "level", gpio: 4 } as const;

it("gives a float switch its words on every node, also after a restart", async () => {
  const home = await Home.start(2);
  await home.add("float", FLOAT);
  await home.crash();
  await home.run(10_000);
  const device = await home.call(getDevice, { name: "float" }, { at: 1 });
  expect([describeState(device), device.settings]).toEqual(["low", FLOAT]);
});
