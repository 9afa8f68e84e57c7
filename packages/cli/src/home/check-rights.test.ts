import type { Rule } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { createMesh } from "./testing/test-mesh.ts";

const EDITOR: Rule[] = [{ verbs: ["*"], resources: ["devices", "device-controls", "rules"] }];
const home = (gpio: number): string => `devices:
  - { name: pump, node: pi-a, kind: switch, class: heater, gpio: ${gpio}, maxOn: 1h }
  - { name: float, node: pi-a, kind: contact, gpio: 6 }
`;

it.each([
  ["has tripped", { state: { protection: { rules: [], trip: {} } } }],
  ["trips by default", { tripsByDefault: true }],
])("asks for the right to reset an edited output that %s", async (_case, fields) => {
  const { apply, stored } = createMesh(EDITOR);
  await apply(home(17));
  stored.devices.set("pump", { ...stored.devices.get("pump"), name: "pump", ...fields });
  await expect(apply(home(18))).rejects.toThrow("you need the right to update device-trips");
});

it("asks for the rights of a device's rules although the file has no rules", async () => {
  const { apply } = createMesh(EDITOR);
  await apply(`${home(17)}rules: [{ name: dry, while: { device: float, is: open }, block: [pump] }]`);
  await expect(apply(home(18))).rejects.toThrow("you need the right to update device-blocks");
});

it("warns that pruning a device ends the rights that name it", async () => {
  const { apply } = createMesh(EDITOR);
  const notes: string[] = [];
  await apply(home(17));
  await apply("devices: []", { dryRun: true, prune: true }, { note: (text) => void notes.push(text) });
  expect(notes.join("")).toContain("lose their rights to it");
});

it("lets only its author correct a block without the right to lift it", async () => {
  const { apply, stored } = createMesh(EDITOR);
  const blocking = (state: string): string =>
    `${home(17)}rules: [{ name: dry, while: { device: float, is: ${state} }, block: [pump] }]`;
  const setAuthor = (author: string) =>
    stored.rules.set("dry", { ...stored.rules.get("dry"), name: "dry", author });
  await apply(blocking("open"));
  setAuthor("bob");
  await expect(apply(blocking("closed"))).rejects.toThrow("you need the right to update device-blocks");
  setAuthor("ada");
  expect(await apply(blocking("closed"))).toContain("update rule dry");
});
