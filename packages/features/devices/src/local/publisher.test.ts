import { expect, it, onTestFinished, vi } from "vitest";
import { devicesCollection } from "../records.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { sealsCollection } from "./sealed-copy.ts";

const VIRTUAL = { kind: "switch", virtual: true } as const;

it("adding a device does not validate the node's other devices again", async () => {
  const home = await DeviceMesh.start({ away: VIRTUAL, guests: VIRTUAL });
  const validate = vi.spyOn(devicesCollection.schema, "safeParse");
  onTestFinished(() => validate.mockRestore());
  await home.add("holiday", VIRTUAL);
  const names = validate.mock.calls.map(([record]) => (record as { readonly name: string }).name);
  expect(new Set(names)).toEqual(new Set(["holiday"]));
});

it("does not compare its published devices again after it has published an edit", async () => {
  const home = await DeviceMesh.start({ away: VIRTUAL, guests: VIRTUAL });
  const parseSeal = vi.spyOn(sealsCollection.schema, "safeParse");
  onTestFinished(() => parseSeal.mockRestore());
  await home.update("away", { room: "Hall" });
  // Writing the seal parses it once. A comparison that finds nothing wrong would end by reading it.
  expect(parseSeal).toHaveBeenCalledOnce();
});

it("publishes a device again that another member has deleted from its document", async () => {
  const home = await DeviceMesh.start({ away: VIRTUAL, guests: VIRTUAL });
  const copies = home.mesh.node("a").documents.own.collection(devicesCollection);
  const genuine = copies.all();
  await copies.delete("away");
  await home.run();
  expect(copies.all()).toEqual(genuine);
});

it("undoes a change of a published device that it has already found to be right", async () => {
  const home = await DeviceMesh.start({ away: VIRTUAL, guests: VIRTUAL });
  const copies = home.mesh.node("a").documents.own.collection(devicesCollection);
  const genuine = copies.all();
  for (const copy of genuine.slice(0, 1)) await copies.put(copy.name, { ...copy, revision: 7 });
  await home.run();
  expect(copies.all()).toEqual(genuine);
});

it.each([
  ["takes its own copy", {}, ["away", "guests"]],
  ["ignores a copy that another member has altered", { revision: 7 }, []],
])("after damage to its file of devices, a node %s", async (_, change, names) => {
  const home = await DeviceMesh.start({ away: VIRTUAL, guests: VIRTUAL });
  home.mesh.crash("a");
  const copies = home.mesh.node("a").documents.own.collection(devicesCollection);
  for (const copy of copies.all().slice(0, 1)) await copies.put(copy.name, { ...copy, ...change });
  home.machine().definitionsFile.text = "{";
  await home.mesh.start("a");
  await home.run();
  expect(await home.names()).toEqual(names);
});

it("does not take a device that was published under another key into its damaged file", async () => {
  const home = await DeviceMesh.start({ away: VIRTUAL });
  const copies = home.mesh.node("a").documents.own.collection(devicesCollection);
  for (const copy of copies.all())
    await copies.put("other", { ...copy, id: "1".repeat(26), name: "planted" });
  await home.run();
  home.mesh.crash("a");
  home.machine().definitionsFile.text = "{";
  await home.mesh.start("a");
  await home.run();
  expect(await home.names()).toEqual(["away"]);
});
