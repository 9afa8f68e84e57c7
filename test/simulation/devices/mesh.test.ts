import type { DeviceState } from "@pi-controller/device-model";
import {
  createDevice,
  type DeviceChange,
  type DeviceSettings,
  deleteDevice,
  familyRules,
  getDevice,
  listDevices,
  setDevice,
  updateDevice,
  watchDevices,
} from "@pi-controller/devices/contract";
import { defineCollection } from "@pi-controller/document";
import type { BackupPart } from "@pi-controller/feature/backup";
import { successorsAmong } from "@pi-controller/feature/backup";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { Home, userWith } from "./home.ts";

const [first, second] = [nodeIdOf(0), nodeIdOf(1)];
const relay: DeviceSettings = { kind: "switch", gpio: 17 };

/** Lets a test write whatever it likes into a collection. */
const rawCollection = (name: string) =>
  defineCollection({ name, backup: { omitted: "transient" }, schema: z.looseObject({}) });

async function withRemotePump(): Promise<Home> {
  const home = await Home.start(2);
  await home.call(createDevice, { name: "pump", node: second, ...relay });
  return home;
}

describe("a device of another node", () => {
  it("is operated remotely, has a unique name, and is unknown while its node is down", async () => {
    const home = await withRemotePump();
    await home.set("pump", "on");
    expect([home.pins(1).level(17), (await home.state("pump")).values]).toEqual(["high", { on: 1 }]);
    await expect(home.add("pump", relay)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
    home.kill(1);
    await home.run(20_000);
    expect(await home.state("pump")).toEqual({
      status: "unknown",
      values: {},
      problem: "gpio-0001 is down",
      lastKnown: { values: { on: 1 }, at: expect.any(String) },
    });
    await expect(home.set("pump", "off")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("can be watched from before its creation until its deletion, through an outage", async () => {
    const home = await Home.start(2);
    const seen: DeviceState[] = [];
    const taken = () =>
      seen.splice(0).map(({ press, status, values }) => press ?? values["pressed"] ?? status);
    home.directory().watch(["bell"], (_name, state) => seen.push(state));
    await home.add("bell", { kind: "button", gpio: 27, debounceMs: 0 }, 1);
    await home.until(() => seen.length > 1);
    expect(taken()).toEqual(["unknown", 0]);
    for (const level of ["low", null, "low", null] as const) {
      home.pins(1).set(27, level);
      await home.run(1);
    }
    await home.run(200);
    expect(taken()).toEqual([1, 0, 1, "double", 0]);
    home.kill(1);
    await home.run(20_000);
    expect(taken()).toEqual(["unknown"]);
    await home.begin(1);
    await home.mesh.connectAll();
    expect(taken()).toEqual([0]);
    await home.call(deleteDevice, { name: "bell" });
    expect(taken().at(-1)).toBe("unknown");
  });

  it("is deleted by force while its node is down, which catches up later", async () => {
    const home = await withRemotePump();
    home.kill(1);
    await home.run(20_000);
    await expect(home.call(deleteDevice, { name: "pump" })).rejects.toThrow("Use force");
    await home.call(deleteDevice, { name: "pump", force: true });
    await home.add("pump", { ...relay, room: "New" });
    await home.begin(1);
    await home.mesh.connectAll();
    const { items } = await home.call(listDevices, {}, { at: 1 });
    expect(items.map(({ duplicates, node }) => [node, duplicates])).toEqual([[first, undefined]]);
    expect(home.mesh.peer(0).documents.mesh.collection(rawCollection("device-deletions")).all()).toEqual([]);
  });

  it("ignores an unsigned deletion, and a definition that is only in the document", async () => {
    const home = await withRemotePump();
    const published = home.mesh.peer(1).documents.own.collection(rawCollection("devices"));
    const record = published.get("pump");
    const id = String(record?.["id"]);
    const deletions = home.mesh.peer(0).documents.mesh.collection(rawCollection("device-deletions"));
    await home.finish(deletions.put(id, { id, node: second, signature: "ada/0" }));
    await home.finish(published.put("stray", { ...record, name: "stray" }));
    await home.run(5_000);
    expect([await home.names(0), await home.names(1)]).toEqual([["pump"], ["pump"]]);
  });

  it.each([true, false])("moves to this node with its settings (old node is up: %s)", async (isUp) => {
    const home = await withRemotePump();
    if (!isUp) home.kill(1);
    await home.run(20_000);
    await home.call(updateDevice, { name: "pump", node: first, room: "Shed" });
    const moved = await home.call(getDevice, { name: "pump" });
    expect(moved).toMatchObject({
      node: first,
      settings: { ...relay, room: "Shed" },
      state: { status: "ok" },
    });
    expect(moved.duplicates).toBeUndefined();
  });
});

it("keeps both devices that got the same name during a partition, and asks which is meant", async () => {
  const home = await Home.start(2, { isConnected: false });
  await home.add("pump", relay, 0);
  await home.add("pump", relay, 1);
  await home.mesh.connectAll();
  expect(await home.call(getDevice, { name: "pump" })).toMatchObject({ node: first, duplicates: [second] });
  expect(await home.call(getDevice, { name: "pump", node: second })).toMatchObject({
    node: second,
    duplicates: [first],
  });
  expect(home.directory(1).get("pump")?.node).toBe(second);
  await expect(home.set("pump", "on")).rejects.toThrow("each have a device called pump");
  await home.call(setDevice, { name: "pump", node: second, value: "on" });
  expect([home.pins(0).level(17), home.pins(1).level(17)]).toEqual(["low", "high"]);
  await home.call(deleteDevice, { name: "pump", node: second });
  await home.set("pump", "on");
});

describe("a role that is limited to some devices", () => {
  const others = Array.from({ length: 100 }, (_, index) => `other-${index}`);
  const context = userWith(familyRules([...others, "pump"]));

  it("lists and operates only those, and configures none", async () => {
    const home = await Home.start();
    await home.add("pump", relay);
    await home.add("boiler", { ...relay, gpio: 22 });
    expect((await home.call(listDevices, {}, { context })).items).toMatchObject([{ name: "pump" }]);
    await home.call(setDevice, { name: "pump", value: "on" }, { context });
    const refused = [
      () => home.call(setDevice, { name: "boiler", value: "on" }, { context }),
      () => home.call(getDevice, { name: "boiler" }, { context }),
      () => home.call(updateDevice, { name: "pump", gpio: 23 }, { context }),
      () => home.call(deleteDevice, { name: "pump" }, { context }),
      () => home.call(listDevices, {}, { context: userWith([]) }),
    ];
    for (const call of refused) await expect(call()).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("watches only those: first the list, and then their changes", async () => {
    const home = await withRemotePump();
    await home.add("boiler", relay);
    const changes: DeviceChange[] = [];
    const stream = home.mesh.peer(0).procedures.follow(watchDevices, {}, context, {
      tell: (message) => message.kind !== "changes" || changes.push(...message.changes) > 0,
      ready: () => () => {},
    });
    await home.until(() => changes.length > 0);
    await home.set("boiler", "on");
    await home.run(60_000);
    await home.set("pump", "on");
    await home.run(500);
    await home.call(updateDevice, { name: "pump", room: "Shed" });
    await home.run(500);
    stream.close();
    expect(changes).toMatchObject([
      { devices: [{ name: "pump", state: { status: "ok" } }] },
      { states: { pump: { values: { on: 1 } } } },
      { devices: [{ name: "pump", room: "Shed" }] },
    ]);
    expect(JSON.stringify(changes)).not.toContain("boiler");
  });
});

describe("a backup", () => {
  function partOf(home: Home): Required<BackupPart> {
    return home.feature().backupParts?.[0] as Required<BackupPart>;
  }
  const lostNode = { id: "node-lost-0000", name: "shed", labels: {}, model: null };

  it("restores deleted and changed devices on the node that now has the name", async () => {
    const home = await withRemotePump();
    await home.add("lamp", relay);
    const part = partOf(home);
    const saved = JSON.stringify(await part.save()).replace(second, lostNode.id);
    await home.call(deleteDevice, { name: "pump" });
    await home.call(updateDevice, { name: "lamp", room: "Hall" });
    const request = {
      calls: home.mesh.peer(0).procedures,
      context: contextOf(),
      origin: { meshId: "m", node: first },
      successorOf: successorsAmong(home.mesh.peer(0).parts.nodes),
    };
    const compare = async () =>
      (await part.compare(part.schema.parse(JSON.parse(saved)), request)).differences;
    const differences = await compare();
    expect(differences.map(({ change }) => change)).toEqual([
      "room: from Hall to none",
      "Create the device on gpio-0001",
    ]);
    for (const difference of differences) if ("apply" in difference) await home.finish(difference.apply());
    expect(await compare()).toEqual([]);
  });

  it("gives a lost node's devices to the machine that replaces it, and refuses those that do not fit", async () => {
    const home = await Home.start();
    const part = partOf(home);
    const lost = (name: string, gpio: number) => ({
      name,
      node: lostNode.id,
      nodeName: "shed",
      settings: { ...relay, gpio },
    });
    const [lamp, pump] = await part.takeOver([lost("lamp", 2), lost("pump", 17)]);
    await expect(home.finish(lamp?.run() ?? expect.unreachable())).rejects.toThrow("GPIO2");
    await home.finish(pump?.run() ?? expect.unreachable());
    expect(await part.save()).toMatchObject([{ name: "pump", node: first }]);
  });
});
