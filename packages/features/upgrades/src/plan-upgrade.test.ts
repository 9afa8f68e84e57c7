import { describe, expect, it } from "vitest";
import type { NodeVersionView, SignedPackage } from "./contract/index.ts";
import { type UpgradePlanOptions, upgradePlan } from "./plan-upgrade.ts";

const nodeOf = (name: string, given: Partial<NodeVersionView> = {}): NodeVersionView => ({
  id: `node-${name}`,
  name,
  isAlive: true,
  version: "1.1.0",
  architecture: "arm64",
  obstacle: null,
  simulated: false,
  ...given,
});
const packageOf = (version: string, architecture: "arm64" | "amd64" = "arm64"): SignedPackage => ({
  version,
  architecture,
  sha256: `${architecture} ${version}`,
  bytes: 80,
});

describe("an upgrade plan", () => {
  const plan = (nodes: readonly NodeVersionView[], given: Partial<UpgradePlanOptions> = {}) =>
    upgradePlan({
      self: "node-a",
      nodes,
      packages: [packageOf("1.2.0"), packageOf("1.2.0", "amd64"), packageOf("1.1.0")],
      version: undefined,
      healthyWithinMs: 300_000,
      ...given,
    });

  it("upgrades one node alone, then batches, and this node alone at the end", () => {
    const { steps } = plan(
      "abcde".split("").map((name) => nodeOf(name)),
      { batchSize: 2 },
    );
    const installs = steps.filter(({ id }) => id.startsWith("install")).slice(1);
    expect(installs.map(({ node, after }) => [node, after])).toEqual([
      ["node-c", ["install.1"]],
      ["node-d", ["install.1"]],
      ["node-e", ["install.2", "install.3"]],
      ["node-a", ["install.4"]],
    ]);
  });

  it("rolls all nodes back after a failure, unless failures are tolerated", () => {
    expect(plan([nodeOf("a")], { batchSize: 5 })).toMatchObject({ onFailure: "undo" });
    expect(plan([nodeOf("a")], { batchSize: 5 })).not.toHaveProperty("tolerance");
    expect(plan([nodeOf("a")], { maxFailures: 0 })).toMatchObject({
      onFailure: "keep",
      tolerance: { nodes: 0 },
    });
  });

  it("warns of the 12 hours for a hundred nodes, unless they go in batches", () => {
    const nodes = Array.from({ length: 100 }, (_, index) => nodeOf(`n${index}`));
    expect(plan(nodes).remarks.join()).toContain("100 turns, and any rollback, must end within 12 hours");
    expect(plan(nodes, { batchSize: 10 }).remarks.join()).not.toContain("12 hours");
  });

  it("copies the package everywhere first, then upgrades one node at a time, this node last", () => {
    const { steps } = plan([nodeOf("a"), nodeOf("b", { architecture: "amd64" }), nodeOf("c")]);
    expect(steps.map(({ id, node, after }) => [id, node, after])).toEqual([
      ["fetch.1", "node-b", []],
      ["fetch.2", "node-c", []],
      ["fetch.3", "node-a", []],
      ["install.1", "node-b", ["fetch.1", "fetch.2", "fetch.3"]],
      ["install.2", "node-c", ["install.1"]],
      ["install.3", "node-a", ["install.2"]],
    ]);
    const files = ["amd64 1.2.0", "arm64 1.2.0", "arm64 1.2.0"].map((sha256) => ({ sha256 }));
    expect(steps.map(({ input }) => input)).toMatchObject([...files, ...files]);
  });

  it("skips nodes that are down, up to date or not upgradable", () => {
    const { remarks, steps } = plan([
      nodeOf("a"),
      nodeOf("b", { isAlive: false }),
      nodeOf("c", { version: "1.2.0" }),
      nodeOf("d", { version: "1.10.0" }),
      nodeOf("e", { version: null, obstacle: "It runs from a checkout" }),
    ]);
    expect(new Set(steps.map(({ node }) => node))).toEqual(new Set(["node-a"]));
    expect(remarks.join(" ")).toMatch(/Down: b\..* Not upgraded: e\. It runs from a checkout\./);
  });

  it("caps the number of nodes in a large mesh, and summarizes the skipped ones", () => {
    const many = Array.from({ length: 400 }, (_, index) => nodeOf(`${index}`));
    const obstructed = many.slice(0, 240).map((node) => ({ ...node, obstacle: "It is too old" }));
    const { remarks, steps } = plan([nodeOf("a"), ...obstructed, ...many.slice(240)]);
    expect(steps).toHaveLength(2 * 150);
    expect(steps.map(({ node }) => node)).not.toContain("node-a");
    expect(remarks).toHaveLength(4);
    expect(remarks.join(" ")).toMatch(/11 more nodes are left.* and 230 more\. It is too old\./);
  });

  it("marks simulated nodes", () => {
    const simulated = nodeOf("b", { simulated: true });
    expect(plan([nodeOf("a")]).title).toBe("Upgrade Pi-Controller to 1.2.0");
    expect(plan([simulated]).title).toBe("Upgrade Pi-Controller to 1.2.0 (simulated)");
    const { remarks, steps, title } = plan([nodeOf("a"), simulated]);
    expect(title).toBe("Upgrade Pi-Controller to 1.2.0 (partly simulated)");
    expect(remarks[0]).toBe("Nothing is installed on simulated nodes: b.");
    expect(steps.filter(({ action }) => action === "upgrades.install").map((step) => step.title)).toEqual([
      "Upgrade b from 1.1.0 to 1.2.0 (simulated)",
      "Upgrade a from 1.1.0 to 1.2.0",
    ]);
  });

  it("explains why when no node can be upgraded", () => {
    expect(() => plan([nodeOf("a", { obstacle: "It is on hold" })])).toThrow(
      "Not upgraded: a. It is on hold.",
    );
  });

  it("is rejected if a package is missing, or no node needs the upgrade", () => {
    const missing = { packages: [packageOf("1.2.0")] };
    expect(() => plan([nodeOf("a"), nodeOf("b", { architecture: "amd64" })], missing)).toThrow(
      "no verified package of 1.2.0 for amd64 (needed by b)",
    );
    expect(() => plan([nodeOf("a")], { packages: [] })).toThrow("upload one first");
    expect(() => plan([nodeOf("a", { version: "1.2.0" })])).toThrow("No node can be upgraded to 1.2.0");
    expect(() => plan([nodeOf("a", { isAlive: false })])).toThrow("are down");
  });
});
