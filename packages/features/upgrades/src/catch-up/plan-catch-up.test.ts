import type { OperationPlan, OperationView } from "@pi-controller/operations";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type { NodeVersionView, SignedPackage } from "../contract/index.ts";
import { upgradePlan } from "../plan-upgrade.ts";
import { type CatchUpFacts, catchUpPlan, chooseVersion, dueNodes, objectionToPlan } from "./plan-catch-up.ts";

const nodeOf = (name: string, given: Partial<NodeVersionView> = {}): NodeVersionView => ({
  id: name,
  name,
  isAlive: true,
  version: "1.0.0",
  architecture: "arm64",
  obstacle: null,
  simulated: false,
  ...given,
});
const packageOf = (version: string): SignedPackage => ({
  version,
  architecture: "arm64",
  sha256: version,
  bytes: 80,
});
const packages = [packageOf("3.0.0"), packageOf("2.0.0")];
const plan = catchUpPlan([nodeOf("a")], { packages, self: "a", version: "2.0.0" });

describe("the nodes that catch up", () => {
  const due = (nodes: readonly NodeVersionView[], given: Partial<CatchUpFacts> = {}) =>
    dueNodes({ version: "2.0.0", nodes, packages, operations: [], nowMs: 0, ...given }).map(({ id }) => id);
  const createdAt = new Date(0).toISOString();
  const attempt = (begunStep: string, { of = plan, state = "failed" } = {}) => ({
    ...of,
    createdAt,
    steps: of.steps.map((step) => ({
      ...step,
      ...(step.id === begunStep ? { state, startedAt: createdAt } : { state: "waiting", startedAt: null }),
    })) as never as OperationView["steps"],
  });

  it("are the older ones that are up, not on hold, and have a package", () => {
    const others = [
      nodeOf("same", { version: "2.0.0" }),
      nodeOf("newer", { version: "3.0.0" }),
      nodeOf("off", { isAlive: false }),
      nodeOf("held", { obstacle: "It is on hold" }),
      nodeOf("pc", { architecture: "amd64" }),
    ];
    expect(due([nodeOf("a"), ...others])).toEqual(["a"]);
  });

  it("include one that could not fetch the package only after a day", () => {
    const operations = [attempt("fetch.1")];
    expect(due([nodeOf("a")], { operations, nowMs: DAY_MS - 1 })).toEqual([]);
    expect(due([nodeOf("a")], { operations, nowMs: DAY_MS })).toEqual(["a"]);
  });

  it("include one that has rolled back only for another version", () => {
    const later = { operations: [attempt("install.1")], nowMs: 9 * DAY_MS };
    expect(due([nodeOf("a")], later)).toEqual([]);
    expect(due([nodeOf("a")], { ...later, version: "3.0.0" })).toEqual(["a"]);
  });

  it.each([false, true])(
    "leave out one that rolled back in a user's upgrade (simulated: %s)",
    (simulated) => {
      const nodes = [nodeOf("a", { simulated }), nodeOf("b")];
      const of = upgradePlan({ nodes, packages, self: "b", version: "2.0.0", healthyWithinMs: 10_000 });
      expect(due(nodes, { operations: [attempt("install.1", { of })] })).toEqual(["b"]);
    },
  );

  it("leave out one that was skipped because it did not come back from installing", () => {
    const operations = [attempt("install.1", { state: "waiting" })];
    expect(due([nodeOf("a")], { operations, nowMs: 9 * DAY_MS })).toEqual([]);
  });
});

it("lets one node catch up alone, and then five at a time, however many have returned", () => {
  const many = Array.from({ length: 13 }, (_, index) => nodeOf(`n${index}`));
  const { steps } = catchUpPlan(many, { packages, self: "other", version: "2.0.0" });
  const turns = Map.groupBy(
    steps.filter(({ id }) => id.startsWith("install")),
    ({ after }) => after.join(),
  );
  expect([...turns.values()].map(({ length }) => length)).toEqual([1, 5, 5, 2]);
});

describe("a node that is asked to catch up", () => {
  const objection = (asked: OperationPlan, installed = "1.0.0") =>
    objectionToPlan(asked, { version: "2.0.0", packages, installed });
  const withSteps = (change: object) => ({
    ...plan,
    steps: plan.steps.map((step) => ({ ...step, ...change })),
  });

  it.each(["1.0.0", "2.0.0"])("accepts the plan for the mesh's version while it runs %s", (installed) => {
    expect(objection(plan, installed)).toBeUndefined();
  });

  it("never goes back to an older version", () => {
    expect(objection(plan, "3.0.0")).toBe("Catching up would take this node back to 2.0.0");
  });

  it.each([
    ["another version", catchUpPlan([nodeOf("a")], { packages, self: "a", version: "3.0.0" })],
    ["a file that nobody has signed", withSteps({ input: { version: "2.0.0", sha256: "other", bytes: 80 } })],
    ["another action", withSteps({ action: "upgrades.try-system" })],
    ["another subject", { ...plan, subject: { type: "mesh", id: "other" } }],
  ])("refuses a plan with %s", (_what, asked) => {
    expect(objection(asked)).toBe("The mesh's version does not allow this plan");
  });
});

describe("the version to catch up with", () => {
  const nodes = ["1.0.0", "1.0.0", "1.0.0", "2.0.0", "2.0.0", "3.0.0"].map((version) =>
    nodeOf(version, { version }),
  );

  it("is by default the packaged one that most nodes run, not one that is being tried", () => {
    expect(chooseVersion(undefined, { nodes, packages })).toBe("2.0.0");
  });

  it("must run on a node", () => {
    expect(() => chooseVersion("3.0.0", { nodes: nodes.slice(0, -1), packages })).toThrow("version");
  });

  it("must have a package", () => {
    expect(() => chooseVersion(undefined, { nodes, packages: [] })).toThrow("share or upload one");
  });
});
