import type { NodeView } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { nodeOf, sampleOf } from "../testing/samples.ts";
import {
  countStates,
  formatNodeOrder,
  matchesFilter,
  nodeColumns,
  parseNodeOrder,
  parseState,
  sortNodes,
} from "./node-list.ts";

const node = nodeOf({ name: "pi-kitchen", labels: { role: "gpio" }, addresses: ["/ip4/10.0.0.7/tcp/4101"] });

describe("matchesFilter", () => {
  it.each([
    ["", true],
    ["KITCHEN", true],
    ["role=gpio", true],
    ["10.0.0.7 kitchen", true],
    ["kitchen cellar", false],
  ])("searching %j finds the node: %s", (search, found) => {
    expect(matchesFilter(node, { search, state: null })).toBe(found);
  });

  it("also filters by state", () => {
    expect(matchesFilter(node, { search: "", state: "alive" })).toBe(true);
    expect(matchesFilter(node, { search: "kitchen", state: "dead" })).toBe(false);
  });
});

describe("countStates", () => {
  it("counts every state, including empty ones", () => {
    expect(countStates([node, node])).toEqual({ alive: 2, suspect: 0, dead: 0, left: 0, unknown: 0 });
  });
});

describe("parseState", () => {
  it("ignores an invalid state", () => {
    expect(parseState("dead")).toBe("dead");
    expect(parseState("sleeping")).toBeNull();
    expect(parseState(null)).toBeNull();
  });
});

function measuring(name: string, temperatureCelsius: number, status: "current" | "unknown" = "current") {
  const sample = sampleOf({ temperatureCelsius });
  const value = status === "current" ? sample : null;
  return nodeOf({ name, metrics: { ...nodeOf({}).metrics, status, value, lastValue: sample } });
}

const names = (nodes: readonly NodeView[]) => nodes.map(({ name }) => name);

describe("sortNodes", () => {
  it("sorts numbers inside names numerically", () => {
    const nodes = ["pi-10", "pi-2", "pi-1"].map((name) => nodeOf({ name }));
    expect(names(sortNodes(nodes, { column: "name", descending: false }))).toEqual(["pi-1", "pi-2", "pi-10"]);
  });

  it("puts unknown values last in both directions, whatever their last value", () => {
    const nodes = [measuring("gone", 90, "unknown"), measuring("cool", 40), measuring("warm", 60)];
    const sorted = (descending: boolean) => names(sortNodes(nodes, { column: "temperature", descending }));
    expect(sorted(false)).toEqual(["cool", "warm", "gone"]);
    expect(sorted(true)).toEqual(["warm", "cool", "gone"]);
  });

  it("puts what needs attention first when sorted by state", () => {
    const inState = (state: NodeView["membership"]["state"]) =>
      nodeOf({ name: state, membership: { ...nodeOf({}).membership, state } });
    const nodes = [inState("alive"), inState("left"), inState("dead"), inState("suspect")];
    expect(names(sortNodes(nodes, { column: "state", descending: false }))).toEqual([
      "dead",
      "suspect",
      "left",
      "alive",
    ]);
  });

  it("breaks ties by name, and does not modify the input", () => {
    const nodes = [measuring("b", 50), measuring("a", 50)];
    expect(names(sortNodes(nodes, { column: "temperature", descending: true }))).toEqual(["a", "b"]);
    expect(names(nodes)).toEqual(["b", "a"]);
  });
});

describe("node order as text", () => {
  it("survives a round trip", () => {
    for (const column of nodeColumns) {
      for (const descending of [false, true]) {
        expect(parseNodeOrder(formatNodeOrder({ column, descending }))).toEqual({ column, descending });
      }
    }
  });

  it("rejects an unknown column", () => {
    expect(parseNodeOrder("-colour")).toBeNull();
    expect(parseNodeOrder(null)).toBeNull();
  });
});
