import { describe, expect, it } from "vitest";
import { viewOf } from "../testing/pin-samples.ts";
import { nodeOf } from "../testing/samples.ts";
import {
  chosenNode,
  isHolder,
  parseReservationFilter,
  reservationQuery,
  sortReservations,
} from "./selection.ts";

const nodes = [
  nodeOf({ id: "12D3KooWtest0002", name: "pi-b", self: true }),
  nodeOf({ id: "12D3KooWtest0001", name: "pi-a" }),
  nodeOf({ id: "manual-1", name: "aaa", kind: "manual" }),
];

describe("chosenNode", () => {
  it("is the node in the URL, even before its name is known", () => {
    expect(chosenNode("12D3KooWother", nodes)).toBe("12D3KooWother");
  });

  it("defaults to the serving node, or else the first node that runs a peer", () => {
    expect(chosenNode(null, nodes)).toBe("12D3KooWtest0002");
    expect(
      chosenNode(
        "",
        nodes.map((node) => ({ ...node, self: false })),
      ),
    ).toBe("12D3KooWtest0001");
    expect(chosenNode(null, [])).toBeNull();
  });
});

describe("parseReservationFilter", () => {
  it("reads the filter from the URL, ignoring an invalid state", () => {
    const filter = parseReservationFilter(new URLSearchParams("node=12D3KooW&state=nonsense"));
    expect(filter).toEqual({ node: "12D3KooW", namespace: "", state: "" });
    expect(reservationQuery(filter)).toEqual({ node: "12D3KooW" });
    expect(reservationQuery({ ...filter, state: "waiting", namespace: "garden" })).toEqual({
      node: "12D3KooW",
      namespace: "garden",
      state: "waiting",
    });
  });
});

describe("sortReservations", () => {
  it("sorts by node, pin number and position in the queue", () => {
    const views = [
      viewOf({ nodeName: "pi-b", resource: "GPIO4" }),
      viewOf({ resource: "GPIO22", state: "waiting", position: 1 }),
      viewOf({ resource: "GPIO22" }),
      viewOf({ resource: "GPIO4" }),
    ];
    const sorted = sortReservations(views);
    expect(sorted.map(({ nodeName, resource, position }) => `${nodeName} ${resource} ${position}`)).toEqual([
      "pi-a GPIO4 null",
      "pi-a GPIO22 null",
      "pi-a GPIO22 1",
      "pi-b GPIO4 null",
    ]);
  });
});

describe("isHolder", () => {
  it("compares ids, because a name can be reused", () => {
    expect(isHolder({ userId: "u1", userName: "ann" }, { userId: "u1", userName: "anna" })).toBe(true);
    expect(isHolder({ userId: "u2", userName: "ann" }, { userId: "u1", userName: "ann" })).toBe(false);
  });

  it("compares names only if neither has an id", () => {
    expect(isHolder({ userId: null, userName: "ann" }, { userId: null, userName: "ann" })).toBe(true);
    expect(isHolder({ userId: "u1", userName: "ann" }, { userId: null, userName: "ann" })).toBe(false);
  });
});
