import { expect, it } from "vitest";
import { exportHome } from "./export.ts";
import { createMesh } from "./testing/test-mesh.ts";

const HOME = `devices:
  - { name: lamp, node: pi-a, kind: switch, gpio: 17 }
  - { name: cellar, node: pi-a, kind: sensor, chip: bme280 }
  - { name: good-night, kind: sequence, actions: [{ set: lamp, value: off }] }
views:
  - { name: hall, users: [guest], items: [lamp, good-night, { chart: [cellar, cellar.humidity] }] }
`;

it("saves a view after the devices and sequences of the same file", async () => {
  const { apply, writes } = createMesh();
  await apply(HOME);
  expect(writes.at(-1)).toBe("views.apply-item hall");
});

it("exports views so that applying the export changes nothing", async () => {
  const { apply, mesh } = createMesh();
  await apply(HOME);
  const exported = await exportHome(mesh);
  expect(exported).toContain("chart: [cellar, cellar.humidity]");
  expect(await apply(exported, { prune: true })).toBe("Nothing to change.\n");
});

it("names the line of a view's unknown device", async () => {
  await expect(createMesh().apply(HOME.replace("[lamp,", "[lamb,"))).rejects.toThrow(
    "line 6: view hall: items[0]: there is no device named lamb",
  );
});

it("refuses to prune a device that a view of the file still shows", async () => {
  const { apply } = createMesh();
  await apply(HOME);
  await expect(apply(HOME.replace(/.*bme280.*\n/, ""), { prune: true, yes: true })).rejects.toThrow(
    "no device named cellar",
  );
});

it("keeps the commas of a chart that is typed on one line", async () => {
  const { apply, stored } = createMesh();
  await apply(HOME.replace(/items: .*/, 'items: "chart=cellar,lamp,range=week" }'));
  expect(stored.views.get("hall")?.["items"]).toEqual([{ chart: ["cellar", "lamp"], range: "week" }]);
});
