import { expect, it } from "vitest";
import type { NodeSystemView } from "../contract/index.ts";
import { type SystemPlanOptions, systemUpgradePlan } from "./plan-system-upgrade.ts";

const nodeOf = (name: string, given: Partial<NodeSystemView> = {}): NodeSystemView => ({
  id: `node-${name}`,
  name,
  isAlive: true,
  operatingSystem: "Debian GNU/Linux 12 (bookworm)",
  kernel: "6.12",
  obstacle: null,
  heldPackages: [],
  simulated: false,
  ...given,
});
const plan = (nodes: readonly NodeSystemView[], given: Partial<SystemPlanOptions> = {}) =>
  systemUpgradePlan({
    self: "node-a",
    nodes,
    release: undefined,
    node: undefined,
    healthyWithinMs: 1,
    ...given,
  });

it("builds the new system everywhere first, then restarts one node at a time, this node last", () => {
  const { remarks, steps } = plan([
    nodeOf("a"),
    nodeOf("b"),
    nodeOf("c", { isAlive: false }),
    nodeOf("d", { obstacle: "It has one system" }),
  ]);
  expect(steps.map(({ id, node, after }) => [id, node, after])).toEqual([
    ["make.1", "node-b", []],
    ["make.2", "node-a", []],
    ["restart.1", "node-b", ["make.1", "make.2"]],
    ["restart.2", "node-a", ["restart.1"]],
  ]);
  expect(remarks.join(" ")).toMatch(/Down: c\..* Not upgraded: d\. It has one system\./);
});

it("upgrades only the requested node, or explains why it cannot", () => {
  const nodes = [nodeOf("a"), nodeOf("b"), nodeOf("c", { obstacle: "It has one system" })];
  const { steps, title } = plan(nodes, { node: "node-b", release: "trixie" });
  expect([title, ...steps.map(({ node }) => node)]).toEqual(["Upgrade Debian to trixie", "node-b", "node-b"]);
  expect(() => plan(nodes, { node: "node-c" })).toThrow("It has one system");
  expect(() => plan(nodes, { node: "node-x" })).toThrow("There is no such node");
  expect(() => plan([nodeOf("a", { isAlive: false })])).toThrow("are down");
});

it("names held packages and simulated nodes", () => {
  const heldPackages = ["linux-image-rpi-v8", "raspi-firmware"];
  const { remarks, title } = plan([
    nodeOf("b", { heldPackages }),
    nodeOf("c", { heldPackages }),
    nodeOf("d", { simulated: true }),
  ]);
  expect(title).toBe("Upgrade Debian and the kernel (partly simulated)");
  expect(remarks).toContain("On hold on b, c, and not upgraded: linux-image-rpi-v8, raspi-firmware.");
  expect(remarks).toContain("Nothing is installed on simulated nodes: d.");
});
