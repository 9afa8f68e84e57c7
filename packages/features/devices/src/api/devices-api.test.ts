import { refusal } from "@pi-controller/feature/testing";
import { describe, expect, it } from "vitest";
import { type DeviceFilter, deleteDevice, getDevice, listDevices, watchDevices } from "../contract/index.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { probe, virtualSwitch } from "../testing/samples.ts";

/** A lamp on node a, and a pump on node b. */
async function start(): Promise<DeviceMesh> {
  const home = await DeviceMesh.start({ lamp: virtualSwitch }, { nodes: 2 });
  await home.add("pump", { ...virtualSwitch, room: "Shed" }, "b");
  return home;
}

it.each<DeviceFilter>([{ name: "pump" }, { room: "Shed" }, { node: "node-id-b" }])(
  "filters the list by %j",
  async (filter) => {
    expect((await (await start()).mesh.call(listDevices, filter)).items).toMatchObject([
      { name: "pump", nodeName: "b", state: { status: "ok" } },
    ]);
  },
);

it("does not find a device that nobody has added", async () => {
  const home = await DeviceMesh.start();
  const notFound = refusal("NOT_FOUND", "Device fan not found");
  await expect(home.mesh.call(getDevice, { name: "fan" })).rejects.toThrow(notFound);
  await expect(home.set("fan", "on")).rejects.toThrow(notFound);
  await expect(home.directory().operate("fan", { value: "on" }, { type: "mqtt" })).rejects.toThrow(notFound);
});

it("takes neither commands nor reports for a chip", async () => {
  const home = await DeviceMesh.start({ probe });
  await expect(home.set("probe", 1)).rejects.toThrow(/probe is a sensor.* read, but not set/);
  await expect(home.report("probe", 1)).rejects.toThrow(refusal("FAILED_PRECONDITION", "takes no reports"));
});

it("changes no device while its card is full", async () => {
  const home = await DeviceMesh.start({ lamp: virtualSwitch });
  await home.set("lamp", "on");
  home.machine().definitionsFile.isFull = true;
  const full = refusal("RESOURCE_EXHAUSTED", "its disk is full (ENOSPC)");
  await expect(home.add("fan", virtualSwitch)).rejects.toThrow(full);
  await expect(home.update("lamp", { kind: "number" })).rejects.toThrow(full);
  await expect(home.mesh.call(deleteDevice, { name: "lamp" })).rejects.toThrow(full);
  expect([await home.names(), home.state("lamp").values]).toEqual([["lamp"], { on: 1 }]);
});

it("keeps a copy of a damaged file of devices", async () => {
  const home = await DeviceMesh.start({ lamp: virtualSwitch });
  home.machine().definitionsFile.text = "{";
  await home.crash();
  await home.add("fan", virtualSwitch);
  expect(home.machine().definitionsFile.damagedCopy).toBe("{");
});

it("stops publishing the devices of a lost file", async () => {
  const home = await start();
  home.machine().definitionsFile.text = undefined;
  await home.crash();
  expect(home.directory("b").list()).toMatchObject([{ name: "pump" }]);
});

it("prefers its own device of a name, then one whose node is up, then the oldest", async () => {
  const home = await DeviceMesh.start({}, { nodes: 3 });
  home.mesh.partition(["c"]);
  await home.add("fan", virtualSwitch, "c");
  await home.run(1_000);
  await home.add("fan", virtualSwitch, "b");
  home.mesh.heal();
  expect(["a", "b"].map((node) => home.directory(node).get("fan")?.node)).toEqual([
    home.id("c"),
    home.id("b"),
  ]);
  await expect(home.set("fan", "on")).rejects.toThrow("b and c each have a device called fan");
  home.mesh.crash("c");
  expect((await home.set("fan", "on")).values).toEqual({ on: 1 });
});

describe("a move", () => {
  it("keeps the device's grants", async () => {
    const home = await start();
    await home.update("pump", { node: home.id() });
    expect([...home.endedGrants]).toEqual([]);
  });

  it("does not begin without the right to delete the original", async () => {
    const home = await start();
    const user = home.userWithout({ verb: "delete", resource: "devices", name: "pump" });
    await expect(home.update("pump", { node: home.id() }, user)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
    expect(home.directory().get("pump")?.node).toBe(home.id("b"));
  });
});

describe("a deletion while the node is down", () => {
  it("needs more than the right for that one name", async () => {
    const home = await start();
    home.mesh.crash("b");
    const user = home.userWithout({ verb: "delete", resource: "devices" });
    await expect(home.mesh.call(deleteDevice, { name: "pump", force: true }, { user })).rejects.toMatchObject(
      { code: "PERMISSION_DENIED" },
    );
  });

  it.each([
    ["pump", ["lamp", "pump"]],
    ["lamp", ["lamp"]],
  ])(
    "is checked again when the node returns, after its user has lost the right for %s",
    async (name, left) => {
      const home = await start();
      home.mesh.crash("b");
      await home.mesh.call(deleteDevice, { name: "pump", force: true }, { user: "kim" });
      home.userWithout({ verb: "delete", resource: "devices", name });
      await home.mesh.start("b");
      await home.run(1_000);
      expect(await home.names()).toEqual(left);
    },
  );
});

describe("a watcher", () => {
  it("gets the list, then only the changed states, and the list again after an edit", async () => {
    const home = await start();
    let cursor: string | undefined;
    async function next(): Promise<unknown> {
      const batch = await home.mesh.call(watchDevices, { cursor });
      cursor = batch.cursor;
      return batch.changes[0];
    }
    expect(await next()).toMatchObject({ devices: [{ name: "lamp" }, { state: { status: "ok" } }] });
    for (const name of ["pump", "lamp"]) {
      const state = await home.set(name, "on");
      await home.run(100);
      expect(await next()).toEqual({ states: { [name]: state } });
    }
    await home.update("pump", { room: "Garden" });
    expect(await next()).toMatchObject({ devices: [{}, { room: "Garden" }] });
  });

  it("on another node sees each change once, until it ends", async () => {
    const home = await start();
    const seen: unknown[] = [];
    const end = home.directory("b").watch(["lamp"], (_name, { values }) => void seen.push(values["on"]));
    await home.run(1_000);
    for (const value of ["on", "off", "on"] as const) await home.set("lamp", value);
    await home.add("fan", virtualSwitch);
    await home.run(1_000);
    await home.mesh.call(deleteDevice, { name: "fan" });
    await home.run(20_000);
    end();
    expect(seen).toEqual([undefined, 0, 1, 0, 1]);
    expect(home.directory("b").stateOf("lamp").status).toBe("unknown");
  });

  it("keeps a device's state if the next request succeeds after a lost connection", async () => {
    const home = await start();
    const statuses: string[] = [];
    home.directory().watch(["pump"], (_name, { status }) => void statuses.push(status));
    await home.run(1_000);
    statuses.length = 0;
    const { network } = home.mesh.peer("a");
    await network.disconnect(home.id("b"));
    await home.run(3_000);
    expect(statuses.filter((status) => status !== "ok")).toEqual([]);
  });

  it("sees a virtual switch's timed command end while its node is down", async () => {
    const home = await start();
    const seen: unknown[] = [];
    home.directory().watch(["pump"], (_name, { lastValues }) => {
      if (lastValues) seen.push(lastValues);
    });
    await home.set("pump", "on", 30);
    await home.run(1_000);
    home.mesh.crash("b");
    await home.run(40_000);
    expect(seen).toEqual([{ on: 1 }, { on: 0 }]);
    await home.mesh.start("b");
    await home.run(2_000);
    expect(home.state("pump").status).toBe("ok");
  });
});

it("keeps the values of virtual devices when they move to another node", async () => {
  const home = await DeviceMesh.start({}, { nodes: 2 });
  await home.add("holiday", virtualSwitch);
  await home.add("away", { kind: "number" });
  await home.set("holiday", "on");
  await home.set("away", 12);
  await home.run(100);
  for (const name of ["holiday", "away"]) await home.update(name, { node: home.id("b") });
  expect([home.directory("b").stateOf("holiday").values, home.directory("b").stateOf("away").values]).toEqual(
    [{ on: 1 }, { value: 12 }],
  );
});
