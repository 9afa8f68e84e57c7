// A rename changes one field, and nothing else notices. With whole peers, because their API translates the names.
// Features: devices
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Device } from "@pi-controller/devices/contract";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { Wires } from "../../../packages/core/hardware/src/gpio/simulated/wires.ts";
import { type FoundedMesh, foundMesh } from "./bad-days/founding.ts";
import { Home } from "./bad-days/home.ts";
import { RealIo } from "./bad-days/real-io.ts";

const io = new RealIo();
const directory = mkdtempSync(join(tmpdir(), "renames-"));
let mesh: FoundedMesh;
let home: Home;

beforeAll(() => io.install());
afterAll(() => {
  io.restore();
  rmSync(directory, { recursive: true, force: true });
});

/** The shed has a blocked pump, a lamp that a rule keeps on, and a thermostat that heats. Every name starts with `old-`. */
async function inHouse(story: () => Promise<void>): Promise<void> {
  mesh ??= await foundMesh(io, directory, 2);
  home = new Home(io, mesh, { canFill: false });
  home.entry = home.first;
  await home.run(async () => {
    for (const device of [
      { name: "old-dry", kind: "switch", virtual: true },
      { name: "old-pump", kind: "switch", gpio: 17 },
      { name: "old-lamp", kind: "switch", gpio: 22 },
      { name: "old-air", kind: "sensor", chip: "bme280" },
      { name: "old-heater", kind: "switch", gpio: 23 },
      {
        name: "old-room",
        kind: "thermostat",
        sensor: "old-air",
        heat: "old-heater",
        target: 35,
        minOffSeconds: 1,
      },
      { name: "old-load", kind: "sensor", formula: "old-lamp * 60" },
    ])
      await add(device);
    const whileOff = { device: "old-dry", is: "off" };
    await home.send("POST rules", { name: "dry-run", while: whileOff, block: ["old-pump"] });
    await home.send("POST rules", {
      name: "light",
      while: whileOff,
      keep: [{ device: "old-lamp", value: "on" }],
    });
    for (const name of ["old-lamp", "old-heater"]) await expectOn(name);
    await story();
  });
}

const add = (device: object) => home.send("POST devices", { node: home.shed.id, ...device });
const rename = (name: string, newName: string) =>
  home.send<Device>(`POST devices/${name}/rename`, { newName });
const switchOn = (name: string) => home.send(`POST devices/${name}/state`, { value: "on" });

async function names(): Promise<string[]> {
  return (await home.send<{ items: Device[] }>("GET devices")).items.map(({ name }) => name);
}

async function renameAll(): Promise<void> {
  for (const name of await names()) await rename(name, name.replace("old-", ""));
  await home.wait(5_000);
}

function expectOn(name: string): Promise<void> {
  return home.until(async () =>
    expect(await home.send(`GET devices/${name}`)).toMatchObject({ state: { values: { on: 1 } } }),
  );
}

it("a rename touches no pin, restarts no rule, and leaves no mark in a device's changes", () =>
  inHouse(async () => {
    const changesOf = async (name: string) =>
      (await home.send<{ items: { at: string }[] }>(`GET devices/${name}/changes`)).items.map(({ at }) => at);
    const traces = async (prefix: string) => [
      (await home.send<{ outcomes: unknown }>("GET rules/light/explanation")).outcomes,
      (await home.send<{ updatedAt: string }>("GET rules/dry-run")).updatedAt,
      await Promise.all(["lamp", "heater", "pump"].map((name) => changesOf(prefix + name))),
    ];
    const before = await traces("old-");
    const setPad = vi.spyOn(Wires.prototype, "setPad");
    await renameAll().finally(() => expect(setPad).not.toHaveBeenCalled());
    setPad.mockRestore();
    expect(await traces("")).toEqual(before);
    await expect(switchOn("pump")).rejects.toThrow("pump is blocked by rule dry-run");
  }));

it("the first rename in a mesh answers with the new name", () =>
  inHouse(async () => {
    expect((await rename("old-lamp", "lamp")).name).toBe("lamp");
  }));

it("a rename does not begin the fallback of a suspended rule again", () =>
  inHouse(async () => {
    await add({ name: "fan", kind: "switch", gpio: 24 });
    await home.send("DELETE devices/old-room");
    const when = { type: "reading", device: "old-air", channel: "temperature", above: 60 };
    const actions = [{ type: "set", device: "fan", value: "on" }];
    await home.send("POST rules", { name: "cool", when, actions, onStale: "on" });
    const calibration = { temperature: { scale: 1.8, offset: 32, unit: "°F" } };
    await home.send("PATCH devices/old-air", { calibration });
    await expectOn("fan");
    await home.send("POST devices/fan/state", { value: "off" });
    await rename("old-air", "air");
    await home.wait(5_000);
    expect(await home.send("GET devices/fan")).toMatchObject({ state: { values: { on: 0 } } });
  }));

it("no answer has the old name of a renamed device, except on MQTT and in past outcomes", () =>
  inHouse(async () => {
    const rules = [{ verbs: ["get"], resources: ["devices"], names: ["old-lamp"] }];
    await home.send("PUT roles/family", { rules, password: home.password });
    await home.send("PUT views/hall", { items: ["old-lamp", { chart: ["old-air.temperature"] }] });
    await renameAll();
    const refusal = await switchOn("pump").catch((error: Error) => error.message);
    const answers: Record<string, unknown> = { refusal };
    for (const path of [
      ...["devices", "devices/lamp/changes", "devices/heater/changes", "devices/lamp/changes/csv", "pins"],
      ...[
        "rules",
        "rules/dry-run/explanation",
        "rules/dry-run/history",
        "views",
        "views/hall/history",
        "file-items/views",
        "problems",
      ],
      ...["roles", "roles/family/history", `nodes/${home.shed.id}/device-history`, "/metrics"],
    ])
      answers[path] = await home.shed.send(`GET ${path}`);
    const withOldNames = Object.entries(answers).flatMap(([path, answer]) => {
      const text = JSON.stringify(answer, (field, value: unknown) =>
        ["outcomes", "topicName"].includes(field) ? undefined : value,
      );
      return Array.from(text.matchAll(/.{0,40}old-[a-z]+/gi), ([found]) => `${path}: ${found}`);
    });
    expect(withOldNames).toEqual([]);
    expect(await names()).toEqual(["air", "dry", "heater", "lamp", "load", "pump", "room"]);
  }));

it("a new device with a renamed one's old name gets none of its rules or blocks", () =>
  inHouse(async () => {
    await rename("old-pump", "well");
    await expect(home.send("GET devices/old-pump")).rejects.toThrow("Device old-pump not found");
    await add({ name: "old-pump", kind: "switch", gpio: 24 });
    await switchOn("old-pump");
    await expect(switchOn("well")).rejects.toThrow("well is blocked");
    expect(await home.send("GET rules/dry-run")).toMatchObject({ block: ["well"] });
    expect(await home.send("GET rules?device=old-pump")).toEqual({ items: [] });
  }));

it("two devices keep their rules when they swap names", () =>
  inHouse(async () => {
    await expect(rename("old-pump", "old-lamp")).rejects.toThrow("409");
    await rename("old-pump", "spare");
    await rename("old-lamp", "old-pump");
    await rename("spare", "old-lamp");
    await expectOn("old-pump");
    await expect(switchOn("old-lamp")).rejects.toThrow("old-lamp is blocked");
  }));

it("a device cannot take the name of a deleted one that a block still has", () =>
  inHouse(async () => {
    await home.send("DELETE devices/old-pump");
    await expect(rename("old-lamp", "old-pump")).rejects.toThrow(
      "still use a deleted device called old-pump",
    );
  }));

it("a sequence cannot take the name of a renamed device", () =>
  inHouse(async () => {
    await rename("old-lamp", "desk");
    const sequence = {
      name: "desk",
      kind: "sequence",
      actions: [{ type: "set", device: "old-dry", value: "on" }],
    };
    await home.wait(1_000);
    await expect(home.send("POST rules", sequence)).rejects.toThrow("renamed device");
  }));

it("a thermostat rule's device does not appear under the name of a renamed one", () =>
  inHouse(async () => {
    await add({ name: "frost-thermostat", kind: "switch", virtual: true });
    await rename("frost-thermostat", "stove");
    await home.send("DELETE devices/stove");
    await add({ name: "old-fan", kind: "switch", gpio: 24 });
    const thermostat = { sensor: "old-air", output: "old-fan", target: 5 };
    await home.send("POST rules", { name: "frost", thermostat });
    await home.until(async () => expect(await names()).toContain("frost-thermostat-2"));
  }));

const templateWith = (entry: string, watched: string) => ({
  labels: { role: "none" },
  devices: [{ name: entry, kind: "switch", gpio: 25 }],
  rules: [{ name: "lock", while: { device: watched, is: "on" }, block: [entry] }],
});

it("a template cannot have an entry with the first name of a device that it uses", () =>
  inHouse(async () => {
    await rename("old-dry", "leak");
    await expect(home.send("PUT node-templates/valves", templateWith("old-dry", "leak"))).rejects.toThrow(
      "first called old-dry",
    );
  }));

it("a device cannot take the name of an entry of a template that uses it", () =>
  inHouse(async () => {
    await home.send("PUT node-templates/valves", templateWith("guard", "old-dry"));
    await expect(rename("old-dry", "guard")).rejects.toThrow("has an entry of its own called guard");
    await rename("old-lamp", "guard");
  }));

it("rules follow two concurrent renames of a device whose node is off", () =>
  inHouse(async () => {
    await home.shed.powerOff();
    await home.wait(30_000);
    await Promise.allSettled(["desk", "porch"].map((newName) => rename("old-lamp", newName)));
    await home.shed.boot();
    const [name = ""] = (await names()).filter((each) => !each.startsWith("old-"));
    await expectOn(name);
    expect(await home.send("GET rules/light")).toMatchObject({ status: "active", keep: [{ device: name }] });
  }));

it("a move and a rename at once leave one device", () =>
  inHouse(async () => {
    await Promise.all([
      home.send("PATCH devices/old-lamp", { node: home.first.id }),
      rename("old-lamp", "desk"),
    ]);
    await expectOn("desk");
    expect((await names()).filter((name) => /lamp|desk/.test(name))).toEqual(["desk"]);
    expect(await home.send("GET devices/desk")).toMatchObject({ node: home.first.id });
  }));

it("a batch and a home file take the new name", () =>
  inHouse(async () => {
    await rename("old-lamp", "desk");
    const saves = [{ procedure: "devices.update", input: { name: "desk", room: "Study" } }];
    expect(await home.send("POST save-batches", { saves })).toEqual({ results: [{}] });
    const item = { name: "hall", items: ["desk"] };
    await home.send("POST file-items/views/hall", { item, revision: "none" });
    await rename("desk", "porch");
    expect(await home.send("GET views/hall")).toEqual({ name: "hall", items: ["porch"] });
    expect(await home.send("GET devices/porch")).toMatchObject({ room: "Study", displayName: "porch" });
  }));
