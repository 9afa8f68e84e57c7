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

it("says what an undo has done", async () => {
  expect(await print("views.undo", revision(5, { name: "hall", items: [] }))).toMatch(
    /^Restored the view hall, as revision 5\./,
  );
  expect(await print("views.undo", revision(6, null))).toMatch(/^Deleted the view, as revision 6\./);
});
