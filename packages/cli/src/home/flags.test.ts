import { expect, it } from "vitest";
import { exportHome } from "./export.ts";
import { createMesh } from "./testing/test-mesh.ts";

const HOME = `flags:
  - name: rate
    value: 2
    overrides:
      - { node: pi-b, value: 7 }
      - { labels: "role=pump,room=garden", value: 5 }
`;

it.each<[string, unknown]>([
  ["a text that looks like a number", "1.10"],
  ["a text that looks like a switch", "true"],
  ["a text that a device would take for a value", "on"],
  ["an empty text", ""],
  ["a text with blanks around it", " a\nb "],
  ["a switch", false],
  ["a list", ["1", 1, null]],
  [
    "an object with the keys of other items",
    { node: "pi-a", nodes: [1], at: "24:00", address: 118, "<<": {} },
  ],
])("exports a flag whose value is %s so that it comes back the same", async (_, value) => {
  const { mesh, stored } = createMesh();
  const flag = { name: "a", value, description: "", overrides: [{ labels: "room=hall", value }] };
  stored.flags.set("a", flag);
  const other = createMesh();
  await other.apply(await exportHome(mesh));
  expect(other.stored.flags.get("a")).toMatchObject(flag);
});

it("exports an override with the name of its node", async () => {
  const { apply, mesh } = createMesh();
  await apply(HOME);
  const exported = await exportHome(mesh);
  expect(exported).toContain("- node: pi-b");
  expect(await apply(exported, { prune: true })).toBe("Nothing to change.\n");
});

it("prunes flags only if the file lists flags", async () => {
  const { apply } = createMesh();
  await apply(HOME);
  expect(await apply("devices: []", { prune: true, yes: true })).toBe("Nothing to change.\n");
  expect(await apply("flags: []", { prune: true, yes: true })).toBe("delete flag rate\n");
});
