// Node templates with whole peers: what a node does when it returns, and what it does to its owner's devices and rules.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Template } from "@pi-controller/templates/contract";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { Wires } from "../../../packages/core/hardware/src/gpio/simulated/wires.ts";
import { type FoundedMesh, foundMesh } from "./bad-days/founding.ts";
import { Home } from "./bad-days/home.ts";
import { RealIo } from "./bad-days/real-io.ts";

const labels = { room: "lab" };
const pump = { name: "pump", kind: "switch", gpio: 17, afterRestart: "on" };
const lamp = { name: "lamp", kind: "switch", gpio: 22, afterRestart: "on" };
const heating = [
  { name: "air", kind: "sensor", chip: "bme280" },
  { name: "heater", kind: "switch", gpio: 23 },
  { name: "heating", kind: "thermostat", sensor: "air", output: "heater", target: 35, minOffSeconds: 1 },
];
const guard = { name: "guard", kind: "switch", virtual: true };
const lock = { name: "lock", while: { device: "guard", is: "off" }, block: ["pump"] };

const io = new RealIo();
const directory = mkdtempSync(join(tmpdir(), "templates-"));
let mesh: FoundedMesh;
let home: Home;

beforeAll(() => io.install());
afterAll(() => {
  io.restore();
  rmSync(directory, { recursive: true, force: true });
});

async function inLab(story: () => Promise<void>): Promise<void> {
  mesh ??= await foundMesh(io, directory, 3);
  home = new Home(io, mesh, { canFill: false });
  home.entry = home.first;
  await home.run(async () => {
    await label(labels);
    await story();
  });
}

const label = (given: object) => home.send(`PUT nodes/${home.shed.id}`, { labels: given });
const save = (entries: object) => home.send("PUT node-templates/bench", { labels, ...entries });
const createOwn = (device: object) => home.send("POST devices", { ...device, node: home.shed.id });

function expectNodes(...expected: object[]): Promise<void> {
  return home.until(async () => {
    const { items } = await home.send<{ items: Template[] }>("GET node-templates");
    expect(items.flatMap(({ nodes }) => nodes)).toMatchObject(expected);
  });
}

/** @returns the pins that were high at any moment after the node's return */
async function highAfter(changeWhileOff: () => Promise<unknown>): Promise<number[]> {
  await expectNodes({ state: "applied" });
  await home.shed.powerOff();
  await changeWhileOff();
  const setPad = vi.spyOn(Wires.prototype, "setPad");
  onTestFinished(() => setPad.mockRestore());
  await home.shed.boot();
  await home.wait(40_000);
  const high = setPad.mock.calls.filter(([, pad]) => pad.direction === "output" && pad.level === "high");
  return [...new Set(high.map(([line]) => line))].toSorted((one, other) => one - other);
}

it("a returning node switches on only the outputs that its template still has", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump, ...heating] });
    expect(await highAfter(() => save({ devices: [lamp] }))).toEqual([lamp.gpio]);
    await expectNodes({ state: "applied" });
  }));

it("a returning node switches nothing on if it has lost its label", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump, ...heating] });
    expect(await highAfter(() => label({}))).toEqual([]);
    await expectNodes();
  }));

it("a returning node obeys a new block that needs a new device", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump, ...heating] });
    const blocked = { devices: [lamp, pump, ...heating, guard], rules: [lock] };
    expect(await highAfter(() => save(blocked))).toEqual([lamp.gpio, 23]);
    await expectNodes({ state: "applied" });
  }));

it("a returning node obeys such a block although its output was edited too", () =>
  inLab(async () => {
    await save({ devices: [lamp, pump] });
    const blocked = { devices: [lamp, { ...pump, displayName: "Pump" }, guard], rules: [lock] };
    expect(await highAfter(() => save(blocked))).toEqual([lamp.gpio]);
    await expectNodes({ state: "applied" });
  }));

it("a template does not replace a block that another one has left behind", () =>
  inLab(async () => {
    await save({ devices: [pump, guard], rules: [lock] });
    await expectNodes({ state: "applied" });
    await label({});
    await expectNodes();
    const other = { labels: { room: "hall" }, devices: [lamp, guard], rules: [{ ...lock, block: ["lamp"] }] };
    await home.send("PUT node-templates/hall", other);
    await label(other.labels);
    await expectNodes({ problem: expect.stringContaining("already has a different pi-b-lock") });
  }));

it("a node takes its devices and rules back when its label returns", () =>
  inLab(async () => {
    const light = { name: "light", while: lock.while, keep: [{ device: "lamp", value: "on" }] };
    await save({ devices: [lamp, pump, ...heating, guard], rules: [lock, light] });
    await expectNodes({ state: "applied" });
    await label({});
    await expectNodes();
    await label(labels);
    await expectNodes({ state: "applied" });
  }));

it("a replacement carries on with the old node's devices and rules", () =>
  inLab(async () => {
    await save({ devices: [pump, ...heating, guard], rules: [lock] });
    await home.send(`PUT nodes/${home.shed.id}`, { name: "seat" });
    await expectNodes({ state: "applied" });
    await home.shed.powerOff();
    await home.wait(60_000);
    const newNode = home.pis[2]?.id;
    await home.send("POST replacements", { oldNode: home.shed.id, newNode, password: home.password });
    await expectNodes({ node: newNode, state: "applied", rules: ["pi-b-lock"] });
  }));

it.each([
  ["takes no setting away from", { activeLow: true }, {}],
  ["changes no setting of", { afterRestart: "off" }, {}],
  ["does not invert", {}, { activeLow: true }],
])("a template %s the owner's device of the same name", (_, own, wanted) =>
  inLab(async () => {
    await createOwn({ ...pump, name: "pi-b-pump", ...own });
    await save({ devices: [{ ...pump, ...wanted }] });
    await expectNodes({ problem: expect.stringContaining("already has a different pi-b-pump") });
  }),
);

it.each([
  ["adopts the owner's rule of the same name if it is the same", "off", { state: "applied" }],
  ["does not replace a different rule of the owner", "on", { problem: expect.stringContaining("different") }],
])("a template %s", (_, is, outcome) =>
  inLab(async () => {
    for (const device of [guard, pump]) await createOwn({ ...device, name: `pi-b-${device.name}` });
    const own = { name: "pi-b-lock", while: { device: "pi-b-guard", is }, block: ["pi-b-pump"] };
    await home.send("POST rules", { ...own, node: home.shed.id });
    await save({ devices: [guard, pump], rules: [lock] });
    await expectNodes(outcome);
  }),
);

it("a template does not adopt a device whose name only ends like one of its entries", () =>
  inLab(async () => {
    await createOwn({ ...guard, name: "door-guard" });
    await save({ devices: [guard, pump] });
    await expectNodes({ state: "applied", devices: ["pi-b-guard", "pi-b-pump"] });
  }));
