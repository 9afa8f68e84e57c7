import { describe, expect, it } from "vitest";
import type { AppRequest } from "../contract/index.ts";
import type { AppRecord } from "../records.ts";
import { choosePlans, findCandidates, type Offer, refusedPlan } from "./index.ts";

const members = [
  { id: "a", name: "pi-a", isAlive: true, labels: ["garden"] },
  { id: "b", name: "pi-b", isAlive: true, labels: ["attic"] },
  { id: "c", name: "pi-c", isAlive: false, labels: ["garden"] },
];
type Placed = Pick<AppRecord, "state" | "labels" | "instances">;
const on = (nodes: string, rest: Partial<Placed> = {}): Placed => ({
  state: "running",
  labels: null,
  instances: nodes.split(" ").map((node) => ({ node, copy: "" })),
  ...rest,
});
const find = (request: Partial<AppRequest>, record?: Placed) =>
  findCandidates(
    { name: "wiki", ...request },
    record,
    members,
    (label) => (node) => node.labels.includes(label),
  );

describe("findCandidates", () => {
  it.each([
    ["tries every live node for a new app", {}, undefined, { choose: "best", nodes: ["a", "b"] }],
    ["keeps an app on its node", {}, on("b"), { choose: "all", nodes: ["b"] }],
    ["returns a deleted app to its data", {}, on("b", { state: "deleted" }), { choose: "all", nodes: ["b"] }],
    [
      "lets a deleted app start on a named node",
      { node: "a" },
      on("b", { state: "deleted" }),
      { nodes: ["a"] },
    ],
    [
      "leaves a labelled node that is down pending",
      { labels: "garden" },
      undefined,
      { nodes: ["a"], pending: ["c"] },
    ],
    ["applies the app's labels again", {}, on("c", { labels: "garden" }), { nodes: ["a"], labels: "garden" }],
    [
      "warns of a node that lost its label",
      {},
      on("a b", { labels: "attic" }),
      { remarks: [expect.stringContaining("no longer run on pi-a")] },
    ],
  ])("%s", (_title, request, record, expected) => {
    expect(find(request, record)).toMatchObject(expected);
  });

  it.each([
    ["a node together with labels", { node: "a", labels: "garden" }, undefined, "not both"],
    ["an unknown node", { node: "x" }, undefined, "no node x"],
    ["labels that no node has", { labels: "cellar" }, undefined, "No node has the labels cellar"],
    ["another node than the one with the data", { node: "a" }, on("b"), "pictl apps move wiki"],
    ["labels that leave all data behind", { labels: "garden" }, on("b"), "pictl apps move wiki"],
    ["a fresh start while the app's node is down", {}, on("c"), "pi-c is down"],
    ["a fresh start after the app's node has left", {}, on("x"), "pictl apps restore wiki"],
  ])("refuses %s", (_title, request, record, message) => {
    expect(() => find(request, record)).toThrow(message);
  });
});

describe("choosePlans", () => {
  const fits = (node: string, availableMemoryBytes: number): Offer => ({
    availableMemoryBytes,
    plan: { node, services: [], refusals: [], remarks: [] },
  });
  const refuses: Offer = { availableMemoryBytes: 9, plan: refusedPlan("c", "Apps are not allowed.") };

  it("picks the accepting node with the most memory", () => {
    expect(choosePlans({ choose: "best" }, [fits("a", 1), refuses, fits("b", 2)])).toMatchObject({
      isAccepted: true,
      nodes: [{ node: "b" }],
    });
  });

  it("returns every refusal if the app fits nowhere", () => {
    expect(choosePlans({ choose: "best" }, [refuses])).toEqual({ isAccepted: false, nodes: [refuses.plan] });
  });

  it("refuses an app that one of its nodes refuses", () => {
    expect(choosePlans({ choose: "all" }, [fits("a", 1), refuses]).isAccepted).toBe(false);
  });
});
