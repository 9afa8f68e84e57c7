import type { MembershipState, NodeView } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { nodeOf } from "../testing/samples.ts";
import { downNodes, downSentence } from "./down-nodes.ts";

const mesh = { startedAt: "2026-11-21T04:30:00.000Z", asOf: "2026-11-21T05:00:00.000Z" };
const A_MOMENT_AGO = "2026-11-21T04:59:50.000Z";

function inState(state: MembershipState, changes: Partial<NodeView> = {}): NodeView {
  return nodeOf({ name: state, membership: { ...nodeOf({}).membership, state }, ...changes });
}

describe("downNodes", () => {
  it("finds peers that are dead, shut down, or have not been seen since the serving peer started", () => {
    const nodes = (["alive", "suspect", "dead", "left", "unknown"] as const).map((state) => inState(state));
    expect(downNodes(nodes, mesh).map(({ name }) => name)).toEqual(["dead", "left", "unknown"]);
  });

  it("leaves out machines without a peer, and planned restarts", () => {
    const nodes = [inState("unknown", { kind: "manual" }), inState("dead", { activity: "restarting" })];
    expect(downNodes(nodes, mesh)).toEqual([]);
  });

  it("gives a peer time to appear after it has joined, or the serving peer has started", () => {
    expect(downNodes([inState("unknown", { createdAt: A_MOMENT_AGO })], mesh)).toEqual([]);
    expect(downNodes([inState("unknown")], { ...mesh, startedAt: A_MOMENT_AGO })).toEqual([]);
  });
});

describe("downSentence", () => {
  it.each([
    [["a"], "a is down"],
    [["c", "a", "b"], "a, b and c are down"],
    [["a", "b", "c", "d"], "4 nodes are down"],
  ])("describes %j", (names, sentence) => {
    expect(downSentence(names)).toBe(sentence);
  });
});
