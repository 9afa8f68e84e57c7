import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it, vi } from "vitest";
import { applyHome } from "./apply.ts";
import { createMesh } from "./testing/test-mesh.ts";

const text = `
devices:
  - { name: lamp, node: pi-a, kind: switch, gpio: 17 }
  - { name: away, node: pi-a, kind: switch, virtual: true }
rules:
  - { name: dark, while: { device: away, is: on }, block: [lamp] }
`;

it.each([
  ["pending", 7],
  ["failed", 1],
])("a rule whose change is %s makes every apply exit with %d", async (state, exitCode) => {
  const { mesh, stored } = createMesh();
  const pending = { change: "create", since: new Date().toISOString(), nodes: [{ name: "pi-a", state }] };
  const store = stored.rules.set.bind(stored.rules);
  vi.spyOn(stored.rules, "set").mockImplementation((name, item) => store(name, { ...item, pending }));
  const { notes, terminal } = testTerminal({});
  const options = { dryRun: false, prune: false, yes: false };
  const apply = () => applyHome({ env: {}, mesh, terminal }, { name: "home.yaml", text }, options);
  expect([await apply(), await apply()]).toEqual([exitCode, exitCode]);
  expect(notes).toContainEqual(expect.stringContaining(`${state} on pi-a`));
});

it.each([
  [
    "devices",
    { state: { status: "failed", problem: "No chip" } },
    "The device lamp does not work: No chip\n",
  ],
  ["rules", { status: "suspended", problem: "It loops" }, "The rule dark is suspended: It loops\n"],
] as const)(
  "faulty %s fail the apply that creates them, and are named by later ones",
  async (section, fault, line) => {
    const { mesh, stored } = createMesh();
    const store = stored[section].set.bind(stored[section]);
    vi.spyOn(stored[section], "set").mockImplementation((name, item) => store(name, { ...item, ...fault }));
    for (const exitCode of [1, 0]) {
      const { notes, terminal } = testTerminal({});
      const options = { dryRun: false, prune: false, yes: false };
      expect(await applyHome({ env: {}, mesh, terminal }, { name: "home.yaml", text }, options)).toBe(
        exitCode,
      );
      expect(notes).toContain(line);
    }
  },
);
