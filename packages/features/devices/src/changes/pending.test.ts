import { reportsCollection } from "@pi-controller/feature/node-status";
import { isProblem } from "@pi-controller/feature/problems";
import { ForgedEdits } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { type Board, DAY_MS } from "@pi-controller/schema";
import { savePending } from "@pi-controller/schema/save-pending";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import {
  cancelDeviceChange,
  createDevice,
  type DeviceSettings,
  deleteDevice,
  getDevice,
  listDevices,
  operating,
  updateDevice,
} from "../contract/index.ts";
import { digestOfFormer, FORMER_CHANGES } from "../migrations/changes.ts";
import { devicesCollection } from "../records.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { ABSENT } from "./change.ts";
import { receiptsCollection } from "./receipts.ts";
import { type Change, changeResource, keyOnNode } from "./resource.ts";

const LIMIT = { kind: "number", min: 0, max: 10 } as const;
const SETTLE_MS = 20_000;

function editsAt(home: DeviceMesh, at: string): ForgedEdits {
  return new ForgedEdits(home.mesh.node(at), changeResource.kind);
}

/** `limit` is on c, which is off. */
async function homeWithNodeOff(): Promise<DeviceMesh> {
  const home = await DeviceMesh.start({}, { nodes: 3 });
  await home.add("limit", LIMIT, "c");
  home.mesh.crash("c");
  await home.run(SETTLE_MS);
  return home;
}

async function bringBack(home: DeviceMesh): Promise<void> {
  await home.mesh.start("c");
  await home.run(SETTLE_MS);
}

function edit(home: DeviceMesh, settings: Partial<DeviceSettings>, at = "a") {
  return home.mesh.call(updateDevice, { name: "limit", ...settings, allowPending: true }, { at });
}

function create(home: DeviceMesh, name: string, settings: DeviceSettings, at = "a") {
  return home.mesh.call(createDevice, { name, node: home.id("c"), ...settings, allowPending: true }, { at });
}

function shown(home: DeviceMesh, at = "a") {
  return home.mesh.call(getDevice, { name: "limit" }, { at });
}

function conflicts(home: DeviceMesh, at = "a") {
  return home.mesh.run(home.feature(at).conflicts?.() ?? Promise.resolve([]));
}

describe("an edit of a device whose node is off", () => {
  it("is refused unless the caller allows a pending change", async () => {
    const home = await homeWithNodeOff();
    await expect(home.update("limit", { max: 20 })).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect((await shown(home)).settings).toEqual(LIMIT);
  });

  it("is refused for a pin that the node's board lacks", async () => {
    const home = await homeWithNodeOff();
    home.board = { family: "pi-4" } as Board;
    await create(home, "pump", { kind: "switch", gpio: 27 });
    await expect(
      home.mesh.call(updateDevice, { name: "pump", gpio: 40, allowPending: true }),
    ).rejects.toMatchObject({
      details: { fields: [{ field: "gpio", message: expect.stringContaining("must be GPIO0 to GPIO27") }] },
    });
  });

  it("is shown as pending on every node, and applied when its node is back", async () => {
    const home = await homeWithNodeOff();
    const since = new Date(home.mesh.clock.now()).toISOString();
    await savePending((field) => home.mesh.call(updateDevice, { name: "limit", max: 20, ...field }));
    await home.run(1_000);
    expect(await shown(home, "b")).toMatchObject({
      settings: { max: 20 },
      channels: [{ max: 20 }],
      pending: { change: "update", state: "pending", since },
    });
    await bringBack(home);
    expect((await home.set("limit", 15)).values).toEqual({ value: 15 });
    expect((await shown(home, "b")).pending).toBeUndefined();
  });

  it("is a problem that names the node", async () => {
    const home = await homeWithNodeOff();
    await edit(home, { room: "Shed" });
    const problems = await home.mesh.run(Promise.resolve(home.feature().problems?.onRequest?.()));
    expect(problems?.filter(isProblem).map(({ text }) => text)).toContain(
      "The change is saved, and waits for c.",
    );
  });

  it("waits for the creation of its device, if that arrives later", async () => {
    const home = await homeWithNodeOff();
    await create(home, "level", LIMIT);
    await home.mesh.call(updateDevice, { name: "level", room: "Shed", allowPending: true });
    const labelsFirst = editsAt(home, "a")
      .all()
      .toSorted((one, other) => one.id.localeCompare(other.id));
    // No other node is there to give it both changes at once.
    for (const node of ["a", "b"]) home.mesh.crash(node);
    await bringBack(home);
    for (const change of labelsFirst) {
      await home.mesh.run(editsAt(home, "c").put(change));
      await home.run(1_000);
    }
    expect(await home.mesh.call(getDevice, { name: "level" }, { at: "c" })).toMatchObject({ room: "Shed" });
  });

  it("builds on the edits before it", async () => {
    const home = await homeWithNodeOff();
    for (const settings of [{ max: 20 }, { room: "Shed" }, { min: 5 }]) await edit(home, settings);
    await bringBack(home);
    expect((await shown(home, "c")).settings).toEqual({ kind: "number", min: 5, max: 20, room: "Shed" });
  });

  it("changes nothing if it is invalid", async () => {
    const home = await homeWithNodeOff();
    await expect(edit(home, { gpio: 17 })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    await expect(create(home, "limit", LIMIT)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
    expect((await shown(home)).pending).toBeUndefined();
  });

  it("is not applied again after a later edit has undone it", async () => {
    const home = await homeWithNodeOff();
    await edit(home, { max: 20 });
    await bringBack(home);
    await home.update("limit", { max: 10 });
    await home.mesh.restart("c");
    await home.run(SETTLE_MS);
    expect([(await shown(home, "c")).settings, await conflicts(home)]).toEqual([LIMIT, []]);
  });

  it("is not applied again by an old card", async () => {
    const home = await homeWithNodeOff();
    const { appliedChangesFile, definitionsFile } = home.machine("c");
    const card = [appliedChangesFile, definitionsFile].map((file) => [file, file.text] as const);
    const useOldDocuments = home.mesh.node("c").copyCard();
    await create(home, "offset", LIMIT);
    await bringBack(home);
    await home.mesh.call(deleteDevice, { name: "offset" });
    home.mesh.crash("c");
    useOldDocuments();
    for (const [file, text] of card) file.text = text;
    await bringBack(home);
    expect(await home.names()).toEqual(["limit"]);
  });

  it("is not applied again by an old card if release 0.4.0 has saved it, and a move has followed", async () => {
    const home = await homeWithNodeOff();
    const { appliedChangesFile, definitionsFile } = home.machine("c");
    const card = [appliedChangesFile, definitionsFile].map((file) => [file, file.text] as const);
    const place = { id: "1".repeat(26), name: "offset", node: home.id("c"), part: "wiring" as const };
    const savedAt = new Date(home.mesh.clock.now()).toISOString();
    const change = { ...place, text: JSON.stringify(LIMIT), replaces: [ABSENT], savedAt, version: 1 };
    const signature = await home.mesh.caller().signIntent(digestOfFormer(change), DAY_MS);
    const records = home.mesh
      .node("a")
      .documents.mesh.collection({ ...FORMER_CHANGES, schema: z.looseObject({}) });
    await home.mesh.run(records.put(keyOnNode(place), { ...change, signature }));
    await bringBack(home);
    for (const node of ["b", "a"]) await home.update("offset", { node: home.id(node) });
    await home.mesh.call(deleteDevice, { name: "offset" });
    await home.run(SETTLE_MS);
    home.mesh.crash("c");
    for (const [file, text] of card) file.text = text;
    await bringBack(home);
    expect(await home.names()).toEqual(["limit"]);
  });

  it("is not left pending for a node that is up, and has refused it", async () => {
    const home = await DeviceMesh.start({}, { nodes: 3 });
    await home.add("limit", LIMIT, "c");
    home.machine("c").definitionsFile.beforeWrite = () =>
      Promise.reject(Object.assign(new Error("Input/output error"), { code: "EIO" }));
    await expect(edit(home, { room: "Shed" })).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect((await shown(home)).pending).toBeUndefined();
  });

  it("fails if its author has lost a right by then", async () => {
    const home = await homeWithNodeOff();
    home.mesh.users.setRights("kim", () => true);
    await home.mesh.call(updateDevice, { name: "limit", max: 20, allowPending: true }, { user: "kim" });
    home.userWithout(operating("limit"));
    await bringBack(home);
    expect(await shown(home)).toMatchObject({ settings: LIMIT, pending: { state: "failed" } });
    await home.update("limit", { max: 30 });
    expect([(await shown(home)).pending, await conflicts(home)]).toEqual([undefined, []]);
  });
});

describe("a device that is added while its node is off", () => {
  it("starts after the devices that it reads, with its later edits", async () => {
    const home = await homeWithNodeOff();
    await create(home, "offset", { ...LIMIT, initial: 3, room: "Shed" });
    await create(home, "double", { kind: "sensor", formula: "offset * 2" });
    await home.mesh.call(updateDevice, { name: "offset", room: "Garden", allowPending: true });
    await bringBack(home);
    const { items } = await home.mesh.call(listDevices, {}, { at: "c" });
    expect(items).toMatchObject([{ state: { values: { value: 6 } } }, { name: "limit" }, { room: "Garden" }]);
  });

  it("replaces a deleted device of its name", async () => {
    const home = await homeWithNodeOff();
    await home.mesh.call(deleteDevice, { name: "limit", force: true });
    await create(home, "limit", { kind: "switch", virtual: true });
    await bringBack(home);
    expect((await shown(home, "c")).settings).toEqual({ kind: "switch", virtual: true });
  });
});

describe("cancelling", () => {
  const changes = {
    "an edit": (home: DeviceMesh) => edit(home, { max: 20, room: "Shed" }),
    "a deletion": (home: DeviceMesh) => home.mesh.call(deleteDevice, { name: "limit", force: true }),
  };

  it.each(Object.entries(changes))("%s leaves the device as it was", async (_change, make) => {
    const home = await homeWithNodeOff();
    await make(home);
    await home.mesh.call(cancelDeviceChange, { name: "limit" });
    expect((await shown(home)).pending).toBeUndefined();
    await bringBack(home);
    expect((await shown(home, "c")).settings).toEqual(LIMIT);
  });

  it.each(Object.entries(changes))(
    "%s undoes it on a node that has applied it unseen",
    async (_change, make) => {
      const home = await homeWithNodeOff();
      await make(home);
      await home.run(1_000);
      home.mesh.partition(["a"]);
      await bringBack(home);
      await home.mesh.call(cancelDeviceChange, { name: "limit" }, { at: "a" });
      home.mesh.heal();
      await home.run(SETTLE_MS);
      expect((await shown(home, "c")).settings).toEqual(LIMIT);
    },
  );

  it("a new device deletes it", async () => {
    const home = await homeWithNodeOff();
    await create(home, "offset", LIMIT);
    await home.mesh.call(cancelDeviceChange, { name: "offset" });
    await bringBack(home);
    expect(await home.mesh.call(listDevices, {})).toEqual({
      items: [expect.objectContaining({ name: "limit" })],
    });
  });
});

it("lists a pending deletion apart from the devices", async () => {
  const home = await homeWithNodeOff();
  await home.mesh.call(deleteDevice, { name: "limit", force: true });
  expect(await home.mesh.call(listDevices, {})).toMatchObject({
    items: [],
    unlisted: [{ name: "limit", nodeName: "c", pending: { change: "delete" } }],
  });
  await bringBack(home);
  expect(await home.mesh.call(listDevices, {})).toEqual({ items: [] });
});

describe("a split between a device's node and an edit", () => {
  async function healed(there: Partial<DeviceSettings>, here: (home: DeviceMesh) => Promise<unknown>) {
    const home = await DeviceMesh.start({}, { nodes: 3 });
    await home.add("limit", LIMIT, "c");
    home.mesh.partition(["c"]);
    await home.run(SETTLE_MS);
    await edit(home, there, "c");
    await here(home);
    home.mesh.heal();
    await home.run(SETTLE_MS);
    return home;
  }

  it("keeps edits of different parts", async () => {
    const home = await healed({ max: 30 }, (each) => edit(each, { room: "Shed" }));
    expect([(await shown(home)).settings, await conflicts(home)]).toEqual([
      { ...LIMIT, max: 30, room: "Shed" },
      [],
    ]);
  });

  it.each([
    ["restore", 20],
    ["discard", 30],
  ] as const)("lists the edit of the same part, which a user can %s", async (action, max) => {
    const home = await healed({ max: 30 }, (each) => edit(each, { max: 20 }));
    const [conflict] = await conflicts(home, "b");
    expect(conflict).toMatchObject({ lost: { content: { max: 20 } }, current: { content: { max: 30 } } });
    await home.mesh.run(Promise.resolve(conflict?.[action]?.(home.mesh.caller({ at: "b" }), undefined)));
    await home.run(SETTLE_MS);
    expect([(await shown(home)).settings.max, await conflicts(home)]).toEqual([max, []]);
  });

  it("keeps a device that was rewired while the other side deleted it, and lists the deletion", async () => {
    const home = await healed({ max: 30 }, (each) =>
      each.mesh.call(deleteDevice, { name: "limit", force: true }),
    );
    expect(await home.names()).toEqual(["limit"]);
    expect(await conflicts(home)).toMatchObject([{ lost: { content: null } }]);
    await home.update("limit", { max: LIMIT.max });
    await home.run(SETTLE_MS);
    expect([await home.names(), await conflicts(home)]).toEqual([["limit"], []]);
  });
});

describe("a member without a user's signature", () => {
  it("cannot change what a node runs", async () => {
    const home = await homeWithNodeOff();
    await edit(home, { max: 20 });
    await home.run(1_000);
    const edits = editsAt(home, "b");
    const genuine = edits.all()[0] ?? expect.unreachable();
    const content = { ...genuine.content, text: JSON.stringify({ ...LIMIT, max: 99 }) };
    await home.mesh.run(edits.put(edits.altered(genuine, { content, version: genuine.version + 1 })));
    await bringBack(home);
    expect((await shown(home, "c")).settings.max).not.toBe(99);
    const source = home.feature("c").signedRecords?.find(({ kind }) => kind === "device-change");
    expect(source?.hasUnverified?.()).toBe(true);
  });

  it.each(["applied", "lost"])("cannot hold back a change by reporting it as %s", async (outcome) => {
    const home = await homeWithNodeOff();
    await edit(home, { max: 20 });
    await home.run(1_000);
    const { mesh } = home.mesh.node("b").documents;
    const { content, digest, id: key, version } = editsAt(home, "b").all()[0] ?? expect.unreachable();
    const stamp = { version, digest };
    const failed = { ...stamp, problem: "The device was changed in the meantime" };
    const reports = home.mesh.node("c").documents.own.collection(reportsCollection({ name: "devices" }));
    await home.mesh.run(reports.put(key, outcome === "applied" ? { applied: stamp } : { failed }));
    const receipt = { sealed: JSON.stringify({ key, ...stamp, outcome }), applied: digest };
    await home.mesh.run(mesh.collection(receiptsCollection).put(keyOnNode(content as Change), receipt));
    await bringBack(home);
    const { pending, settings } = await shown(home);
    expect([settings.max, pending]).toEqual([20, undefined]);
  });

  it("cannot have a user sign settings that it has forged", async () => {
    const home = await homeWithNodeOff();
    const published = home.mesh.node("c").documents.own.collection(devicesCollection);
    for (const record of published.all())
      await home.mesh.run(published.put("limit", { ...record, settings: { ...LIMIT, min: -99 } }));
    home.mesh.mergeDocuments();
    expect((await edit(home, { max: 20 })).settings.min).toBe(-99);
    await bringBack(home);
    expect((await shown(home, "c")).settings).toEqual(LIMIT);
  });
});

it("refuses an edit of a revision that someone else has replaced", async () => {
  const home = await DeviceMesh.start({ limit: LIMIT });
  const revisions: string[] = [];
  const context = { ...home.mesh.caller(), tell: ({ revision = "" }) => void revisions.push(revision) };
  const calls = home.mesh.peer("a").dispatcher;
  await home.mesh.run(calls.call(getDevice, { name: "limit" }, context));
  const save = (max: number) =>
    home.mesh.run(
      calls.call(updateDevice, { name: "limit", max }, { ...context, ifMatch: revisions.slice(0, 1) }),
    );
  await save(20);
  await expect(save(30)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
});

describeResourceContract("The wiring of a device whose node is off", async () => {
  const home = await DeviceMesh.start({}, { nodes: 3 });
  await home.mesh.add("d");
  home.mesh.crash("d");
  await home.run(SETTLE_MS);
  const read = async (at: string) =>
    (await home.mesh.call(listDevices, {}, { at })).items[0]?.settings.max as Variant;
  return {
    mesh: home.mesh,
    read,
    conflicts: async (at) => (await home.feature(at).conflicts?.()) ?? [],
    async save(at, max) {
      const device = { name: "limit", node: home.id("d") };
      if (max === undefined) return home.mesh.call(deleteDevice, { ...device, force: true }, { at });
      const input = { ...device, ...LIMIT, max, allowPending: true };
      const isNew = (await read(at)) === undefined;
      return isNew
        ? home.mesh.call(createDevice, input, { at })
        : home.mesh.call(updateDevice, input, { at });
    },
  };
});
