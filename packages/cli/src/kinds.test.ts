import { expect, it } from "vitest";
import { outputText } from "./output/show.ts";

function revision(number: number, spec: object | null, state = "replaced") {
  const changedAt = "2027-01-01T00:00:00.000Z";
  return { revision: number, revisionId: `id${number}`, changedAt, changedBy: "ada", state, spec };
}

const print = (name: string, output: unknown) =>
  outputText({ name }, output, { format: undefined, columns: undefined });

it("shows each revision of a kind by how it differs from the one that it replaced", async () => {
  const items = [
    revision(4, null, "current"),
    revision(3, { name: "hall", items: ["fan", "lamp"], displayName: "Hall" }),
    revision(2, { name: "hall", items: ["pump"] }, "overruled"),
    revision(2, { name: "hall", items: ["lamp", "fan"] }),
    revision(1, { name: "hall", items: ["lamp"] }),
  ];
  const lines = (await print("views.history", { items })).trim().split("\n");
  expect(lines.map((line) => line.split(/ {2,}/).at(-1))).toEqual([
    "CHANGE",
    "deleted",
    "items: reordered; displayName: (none) -> Hall",
    "items: added pump, removed lamp",
    "items: added fan",
    "created {items: [lamp]}",
  ]);
});

async function changesIn(name: string, output: unknown) {
  const [, ...lines] = (await print(name, output)).trim().split("\n");
  return lines.map((line) => line.split(/ {2,}/).at(-1));
}

it("shows a node's concurrent first edits as changes of what it had before", async () => {
  const initial = { id: "x", name: "pi-b", labels: {} };
  const items = [
    revision(1, { ...initial, name: "porch", labels: { row: "2" } }, "current"),
    revision(1, { ...initial, name: "porch" }),
    revision(1, { ...initial, name: "shed" }, "overruled"),
  ];
  expect(await changesIn("nodes.history", { initial, items })).toEqual([
    "labels.row: (none) -> 2",
    "name: pi-b -> porch",
    "name: pi-b -> shed",
  ]);
});

it("shows a node's name, and not its id, in the oldest revision that is kept", async () => {
  const items = [revision(7, { id: "x", name: "porch", labels: {} })];
  expect(await changesIn("nodes.history", { items })).toEqual(["was {name: porch, labels: {}}"]);
});

it("shows only the changed fields of a template's entry, and only the names of added and removed ones", async () => {
  const led = { name: "led", kind: "switch", gpio: 17 };
  const items = [
    revision(2, {
      devices: [
        { ...led, gpio: 18 },
        { name: "fan", kind: "switch", gpio: 22 },
      ],
    }),
    revision(1, { devices: [led, { name: "door", kind: "contact", gpio: 27 }] }),
  ];
  const [change] = await changesIn("node-templates.history", { items });
  expect(change).toBe("devices: added fan, removed door; devices.led.gpio: 17 -> 18");
});

it("says what happened to a secret instead of showing its digest", async () => {
  const items = ["c", null, "b", "a"].map((secretDigest, index) => revision(4 - index, { secretDigest }));
  expect(await changesIn("mqtt.history", { items })).toEqual([
    "secret: set",
    "secret: removed",
    "secret: changed",
    "created {secret: set}",
  ]);
});

it("says what an undo has done", async () => {
  expect(await print("views.undo", revision(5, { name: "hall", items: [] }))).toMatch(
    /^Restored the view hall, as revision 5\./,
  );
  expect(await print("views.undo", revision(6, null))).toMatch(/^Deleted the view, as revision 6\./);
});
