import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { exportHome } from "./export.ts";
import { createMesh } from "./testing/test-mesh.ts";

const DEVICES = `devices:
  - { name: pump, node: pi-a, kind: switch, gpio: 17, maxOn: 1h, afterMaxOn: off }
  - { name: heater, node: pi-a, kind: switch, gpio: 18 }
  - { name: float, node: pi-a, kind: contact, gpio: 6 }
  - { name: air, node: pi-a, kind: sensor, chip: bme280 }
  - { name: room, node: pi-a, kind: thermostat, sensor: air, output: heater, target: 20, riseWithin: 20m, minRise: 1 °C }
  - { name: awning, node: pi-a, kind: cover, openGpio: 22, closeGpio: 23, travel: 20s }
`;
const WATER = "name: water, while: { device: air, above: 25 }, keep: [{ device: pump, value: on }]";
const dry = (effect = "block: [pump]", name = "dry"): string =>
  `name: ${name}, while: { device: float, is: open }, ${effect}`;
const home = (...rules: string[]): string =>
  `${DEVICES}rules: [${rules.map((rule) => `{ ${rule} }`).join()}]\n`;

async function notesOf(before: string, after: string): Promise<string> {
  const { apply } = createMesh();
  const notes: string[] = [];
  await apply(before);
  await apply(after, { dryRun: true, prune: true }, { note: (text) => void notes.push(text) });
  return notes.join("");
}

it.each([
  ["pump", ["pump"]],
  ["[pump, heater]", ["pump", "heater"]],
  ["'pump, awning,value=2,5,heater'", ["pump", { device: "awning", value: 2.5 }, "heater"]],
  ["[{ Device: awning, value: Close }]", [{ device: "awning", value: "close" }]],
  ["[{ device: awning, value: 30% }]", [{ device: "awning", value: 30 }]],
])("reads block: %s", async (text, block) => {
  const { apply, stored } = createMesh();
  await apply(home(dry(`block: ${text}`)));
  expect(stored.rules.get("dry")).toMatchObject({ block });
});

it("reads a thermostat's rise with its units", async () => {
  const { apply, stored } = createMesh();
  await apply(DEVICES);
  expect(stored.devices.get("room")).toMatchObject({ riseWithinSeconds: 1_200, minRise: 1 });
});

it("changes nothing when an export with protections is applied", async () => {
  const { apply, mesh } = createMesh();
  const block = "block: [pump, { device: heater }, { device: awning, value: close }]";
  await apply(
    home(dry(`${block}, reset: manual, whileUnknown: allow, alert: { title: Dry }, remindEvery: 30m`)),
  );
  expect(await apply(await exportHome(mesh))).toBe("Nothing to change.\n");
});

it("saves a block before the rules and thermostats that switch its outputs on", async () => {
  const { apply, writes } = createMesh();
  await apply(home(WATER, dry("block: [pump, heater]")));
  expect(writes.slice(-3)).toEqual(["rules.create dry", "rules.create water", "devices.create room"]);
});

it("saves a renamed block before it deletes the old one", async () => {
  const { apply, writes } = createMesh();
  await apply(home(dry()));
  await apply(home(dry(undefined, "empty")), { prune: true, yes: true });
  expect(writes).toEqual(["rules.create empty", "rules.delete dry"]);
});

it("lets two blocks swap their outputs", async () => {
  const { apply, writes } = createMesh();
  await apply(home(dry(), dry("block: [heater]", "other")));
  await apply(home(dry("block: [heater]"), dry(undefined, "other")));
  expect(writes).toHaveLength(2);
});

it("holds back a rule whose output's block is refused", async () => {
  const { apply, stored } = createMesh();
  const save = vi.spyOn(stored.rules, "set").mockImplementation(() => {
    throw new MeshError("FAILED_PRECONDITION", "pi-a cannot enforce a block");
  });
  await expect(apply(home(WATER, dry()))).rejects.toThrow("Did not create rule water");
  expect(save.mock.calls.map(([name]) => name)).not.toContain("water");
});

it.each([
  ["deletes", home()],
  ["disables", home(dry("block: [pump], enabled: false"))],
  ["edits away", home(dry("block: [heater]"))],
])("says when a plan %s a block", async (_title, after) => {
  expect(await notesOf(home(dry()), after)).toContain(
    "removes the block of pump by the rule dry. No other rule blocks it.",
  );
});

it("offers a block in place of a rule that keeps something off", async () => {
  expect(await notesOf(DEVICES, home(dry("keep: [{ device: pump, value: off }]")))).toContain(
    "write block: [pump]",
  );
});

it("warns in a dry run of a rule that outlasts its output's time limit", async () => {
  const late = "name: late, when: { device: float, to: open }, actions: [{ set: pump, value: on, for: 2h }]";
  expect(await notesOf(DEVICES, home(late))).toMatch(/rule late \(line 8\): .*longest time on is 1 hour/);
});

it.each([
  ["keeps", "cut-off", "", true],
  ["removes", "pause", ", for: 10s", false],
])("%s the saved onStale: off of a %s if the file leaves it out", async (_verb, _rule, time, isKept) => {
  const { apply } = createMesh();
  const rule = `name: dry, when: { device: float, to: open }, actions: [{ set: pump, value: off${time} }]`;
  await apply(home(`${rule}, onStale: off`));
  expect((await apply(home(rule))) === "Nothing to change.\n").toBe(isKept);
});

it.each([
  ["without", "keeps an output on", WATER],
  ["without", "blocks", dry()],
  [
    "without",
    "pauses at a time of day",
    'name: rest, when: { at: "03:00", timeZone: UTC }, actions: [{ set: pump, value: off, for: 10s }]',
  ],
  ["with", "keeps an output off", dry("keep: [{ device: pump, value: off }]")],
  [
    "with",
    "switches by an input",
    "name: fill, when: { device: float, to: open }, actions: [{ set: pump, value: on }]",
  ],
])("exports %s onStale: off a rule that %s", async (form, _does, rule) => {
  const { apply, mesh } = createMesh();
  await apply(home(`${rule}, onStale: off`));
  const exported = await exportHome(mesh);
  expect(/rules:.*onStale/s.test(exported)).toBe(form === "with");
  expect(await apply(exported)).toBe("Nothing to change.\n");
});
