// Whatever reads a node goes on reading it after a rename. With whole peers, because their API translates the names.
// Features: devices, nodes
import type { Device } from "@pi-controller/devices/contract";
import { expect, it, vi } from "vitest";
import { Wires } from "../../../packages/core/hardware/src/gpio/simulated/wires.ts";
import type { Pi } from "./bad-days/pi.ts";
import { home, inLab } from "./template-lab.ts";

const spare = () => home.pis[2] as Pi;
const rename = (pi: Pi, name: string, at = home.first) => at.send(`PATCH nodes/${pi.id}`, { name });
const nodeOf = async (name: string, at = home.first) => (await at.send<Device>(`GET devices/${name}`)).node;

/** A pump that one rule wants on, and another blocks only while it knows that the watched node is online. */
async function addGuard(watched: Pi, on: Pi): Promise<void> {
  await home.send("POST devices", { name: "pump", node: on.id, kind: "switch", gpio: 17 });
  await home.send("POST devices", { name: "wish", node: on.id, kind: "switch", virtual: true });
  const whileOnline = { device: watched.name, is: "online" };
  await home.send("POST rules", {
    name: "guard",
    while: whileOnline,
    whileUnknown: "allow",
    block: ["pump"],
  });
  const keep = [{ device: "pump", value: "on" }];
  await home.send("POST rules", { name: "run", while: { device: "wish", is: "off" }, keep });
  await home.wait(5_000);
}

/** @returns the name by which the rule `guard` reads a node, and that node */
async function guarded(at = home.first): Promise<[name: string, node: string]> {
  const { device } = (await at.send<{ while: { device: string } }>("GET rules/guard")).while;
  return [device, await nodeOf(device, at)];
}

async function sensorNames(): Promise<string[]> {
  const { items } = await home.send<{ items: Device[] }>("GET devices?includeNodes=true");
  return items.filter(({ isNode }) => isNode).map(({ name }) => name);
}

async function expectNoSwitching(work: () => Promise<unknown>): Promise<void> {
  const setPad = vi.spyOn(Wires.prototype, "setPad");
  try {
    await work();
    await home.wait(30_000);
    expect(setPad).not.toHaveBeenCalled();
  } finally {
    setPad.mockRestore();
  }
}

/** Cuts the shed off from the other two nodes during `work`. */
async function whileSplit(work: () => Promise<unknown>): Promise<void> {
  home.hub.partition([[home.shed.id], [home.first.id, spare().id]]);
  await home.wait(30_000);
  await work();
  home.hub.healAll();
  await home.untilWhole();
  await home.wait(30_000);
}

it("a node's rename saves no rule, formula, view or role again, and each shows the new name", () =>
  inLab(async () => {
    const old = spare().name;
    await addGuard(spare(), home.shed);
    await home.send("POST devices", {
      name: "up",
      node: home.shed.id,
      kind: "sensor",
      formula: `${old}.online`,
    });
    await home.send("PUT views/rack", { items: [old] });
    const rules = [{ verbs: ["get"], resources: ["devices"], names: [old] }];
    await home.send("PUT roles/family", { rules, password: home.password });
    const { updatedAt } = await home.send<{ updatedAt: string }>("GET rules/guard");
    await expectNoSwitching(() => rename(spare(), "attic"));
    expect(await home.send("GET rules/guard")).toMatchObject({ updatedAt, while: { device: "attic" } });
    expect(await home.send("GET devices/up")).toMatchObject({
      formula: "attic.online",
      state: { status: "ok" },
    });
    expect(await home.send("GET views/rack")).toEqual({ name: "rack", items: ["attic"] });
    expect(await home.send("GET roles")).toMatchObject({
      items: expect.arrayContaining([
        expect.objectContaining({ rules: [{ ...rules[0], names: ["attic"] }] }),
      ]),
    });
    expect(await sensorNames()).toEqual(["attic", home.first.name, home.shed.name]);
  }));

it("a dry run of a node's rename leaves its sensor's name", () =>
  inLab(async () => {
    await addGuard(spare(), home.shed);
    await home.send(`PATCH nodes/${spare().id}?dryRun=true`, { name: "attic" });
    expect(await guarded()).toEqual([spare().name, spare().id]);
  }));

it("a block holds on a node that hears of a rename late", () =>
  inLab(async () => {
    await addGuard(home.shed, home.shed);
    await expectNoSwitching(() =>
      whileSplit(async () => {
        // The shed has to verify these too, and so accepts the node's name before its sensor's.
        for (const name of ["pump", "wish"])
          await home.send(`POST devices/${name}/rename`, { newName: `${name}-2` });
        await rename(home.shed, "barn");
      }),
    );
    expect(await guarded(home.shed)).toEqual(["barn", home.shed.id]);
  }));

it("a block holds through two renames of its node in a split", () =>
  inLab(async () => {
    await addGuard(home.shed, home.shed);
    await expectNoSwitching(() =>
      whileSplit(async () => {
        await rename(home.shed, "barn");
        await rename(home.shed, "stable", home.shed);
      }),
    );
    for (const pi of home.pis) expect(await guarded(pi)).toEqual(["stable", home.shed.id]);
  }));

it("a node that takes a name which another has given up gets none of its rules", () =>
  inLab(async () => {
    await addGuard(spare(), home.shed);
    await rename(spare(), "attic");
    await rename(home.first, spare().name);
    expect([await guarded(), await nodeOf(spare().name)]).toEqual([["attic", spare().id], home.first.id]);
  }));

it("a node that takes a device's name is read as NAME-node", () =>
  inLab(async () => {
    await addGuard(spare(), home.shed);
    await expectNoSwitching(() => rename(spare(), "pump"));
    expect(await guarded()).toEqual(["pump-node", spare().id]);
  }));

it("a device can have the name of a renamed node, and keeps it when the node is renamed again", () =>
  inLab(async () => {
    await addGuard(spare(), home.shed);
    await rename(spare(), "attic");
    const device = { name: "attic", node: home.first.id, kind: "switch", virtual: true };
    expect(await home.send("POST devices", device)).toMatchObject({
      warnings: [expect.stringContaining("write attic-node")],
    });
    await rename(spare(), "loft");
    expect([await nodeOf("attic"), await nodeOf("loft")]).toEqual([home.first.id, spare().id]);
  }));

it.each([
  ["a lost node", false],
  ["a lost node that had been renamed", true],
])("the rules of %s read its replacement, and so does what has read that before", (_node, isRenamed) =>
  inLab(async () => {
    const name = isRenamed ? "barn" : home.shed.name;
    await addGuard(home.shed, home.shed);
    await rename(home.shed, name);
    await home.send("PUT views/rack", { items: [spare().name] });
    await home.wait(5_000);
    await home.shed.powerOff();
    await home.wait(60_000);
    await home.send("POST replacements", {
      oldNode: home.shed.id,
      newNode: spare().id,
      password: home.password,
    });
    await home.until(async () => expect(await guarded()).toEqual([name, spare().id]));
    const { items } = await home.send<{ items: [string] }>("GET views/rack");
    expect(await nodeOf(items[0])).toBe(spare().id);
  }),
);
