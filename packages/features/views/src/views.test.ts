import { expect, it } from "vitest";
import {
  deleteView,
  getView,
  listViews,
  MAX_CHART_LINES,
  MAX_ITEMS,
  MAX_VIEWS,
  setView,
  storedViewSchema,
} from "./contract/index.ts";
import { startHome } from "./mesh.fixture.ts";

const hall = { name: "hall", items: ["lamp", "door", { chart: ["door", "cellar.humidity"] }] };
const withoutDoor = ["lamp", { chart: ["cellar.humidity"] }];

it("gives a family member only their own views, with the devices that they may see", async () => {
  const { mesh } = await startHome();
  await mesh.call(setView, { ...hall, users: ["ann", "bob"] });
  await mesh.call(setView, { ...hall, name: "other" });
  mesh.users.setRights("ann", ({ name, resource }) => resource === "devices" && name !== "door");
  const { items } = await mesh.call(listViews, {}, { user: "ann" });
  expect(items).toEqual([{ name: "hall", users: ["ann"], items: withoutDoor }]);
});

it.each([
  ["lamb", "there is no device named lamb"],
  [{ chart: ["cellar.wind"] }, "cellar has no channel wind, only humidity"],
  [{ chart: ["cellar", "cellar"] }, "the chart has the same line twice"],
  [{ device: "cellar", show: "wind" }, "cellar has no channel wind, only humidity"],
  [{ heading: "Air", icon: "air" as const }, "icon is only for a device"],
  [{}, "must have exactly one of device, chart and heading"],
  [{ device: "lamp", title: "Lamp" }, "title is only for a chart"],
])("refuses the item %j", async (item, message) => {
  const { mesh } = await startHome();
  await expect(mesh.call(setView, { name: "hall", items: ["lamp", item] })).rejects.toMatchObject({
    details: { fields: [{ field: "items[1]", message }] },
  });
});

it("reads a view that has an icon of a later release", () => {
  const stored = { name: "hall", items: [{ device: "lamp", icon: "lava-lamp" }] };
  expect(storedViewSchema.parse(stored).items).toEqual([{ device: "lamp" }]);
});

it("lets an editor who may not operate a device add it only as read-only", async () => {
  const { mesh } = await startHome();
  mesh.users.setRights("ann", ({ resource }) => resource !== "device-controls");
  const save = (readOnly: boolean) =>
    mesh.call(setView, { name: "hall", items: [{ device: "door", readOnly }] }, { user: "ann" });
  await expect(save(false)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  await expect(save(true)).resolves.toBeDefined();
});

it("refuses a chart of a device that the editor may not see", async () => {
  const { mesh } = await startHome();
  mesh.users.setRights("ann", ({ name }) => name !== "cellar");
  await expect(mesh.call(setView, hall, { user: "ann" })).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
  });
});

it("leaves out a deleted device's namesake until the view is saved with it", async () => {
  const { mesh } = await startHome();
  await mesh.call(setView, hall);
  await mesh.run(mesh.peer("b").features.views.forgetDevice("door"));
  expect((await mesh.call(getView, { name: "hall" })).items).toEqual(withoutDoor);
  await mesh.call(setView, hall);
  expect(await mesh.call(getView, { name: "hall" })).toEqual(hall);
});

it("names every missing device of a chart", async () => {
  const { mesh } = await startHome();
  await expect(mesh.call(setView, { name: "hall", items: [{ chart: ["lamb", "dor"] }] })).rejects.toThrow(
    /no device named lamb.*no device named dor/,
  );
});

it("saves a view whose device is lost, with a warning", async () => {
  const { devices, mesh } = await startHome();
  await mesh.call(setView, hall);
  devices.delete("lamp");
  expect((await mesh.call(setView, hall)).warnings).toEqual(["there is no device named lamp"]);
});

it("stores the largest view", async () => {
  const { devices, mesh } = await startHome();
  const chart = Array.from({ length: MAX_CHART_LINES }, (_, index) => String(index).repeat(63));
  for (const name of chart) devices.add(name);
  const item = { chart: chart.map((name) => `${name}.humidity`), title: "語".repeat(64) };
  const view = { name: "large", items: Array.from({ length: MAX_ITEMS }, () => item) };
  expect(await mesh.call(setView, view)).toEqual(view);
});

it("refuses a view beyond the limit until one is deleted", async () => {
  const { mesh } = await startHome();
  for (let index = 0; index < MAX_VIEWS; index++) await mesh.call(setView, { name: `v${index}`, items: [] });
  await expect(mesh.call(setView, hall)).rejects.toThrow(`at most ${MAX_VIEWS} views`);
  await mesh.call(deleteView, { name: "v0" });
  await expect(mesh.call(setView, hall)).resolves.toEqual(hall);
});

/** Backs up the view `hall`, and then deletes it and its door. */
async function backedUp() {
  const { devices, mesh } = await startHome();
  await mesh.call(setView, hall);
  const { dispatcher: calls, features } = mesh.peer("a");
  const [part] = features.views.backupParts ?? [];
  const saved = part?.schema.parse(await part.save());
  await mesh.call(deleteView, { name: "hall" });
  devices.delete("door");
  const request = { calls, context: mesh.caller(), origin: { meshId: "", node: mesh.node("a").id } };
  const restore = async (options: { readonly mustBeWhole?: boolean }) => {
    const comparison = await part?.compare?.(saved, { ...request, ...options, successorOf: (id) => id });
    for (const each of comparison?.differences ?? []) if ("apply" in each) await mesh.run(each.apply());
    return (await mesh.call(getView, { name: "hall" })).items;
  };
  return { devices, restore };
}

it("restores a view from a backup without the devices that are gone", async () => {
  const { restore } = await backedUp();
  expect(await restore({})).toEqual(withoutDoor);
});

it("waits for a view's devices if it must be restored whole", async () => {
  const { devices, restore } = await backedUp();
  await expect(restore({ mustBeWhole: true })).rejects.toThrow("there is no device named door");
  devices.add("door");
  expect(await restore({ mustBeWhole: true })).toEqual(hall.items);
});
