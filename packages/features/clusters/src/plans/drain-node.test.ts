import { describe, expect, it } from "vitest";
import { clusterMembers, waves } from "../testing/members.fixture.ts";
import { planDrain } from "./drain-node.ts";
import type { ClusterMember } from "./members.ts";

function drain(spec: string, index: number) {
  const members = clusterMembers(spec);
  const member = members[index] as ClusterMember;
  return planDrain({
    cluster: "home",
    members,
    member,
    timeoutMs: 1_000,
    ignoreUnmanaged: false,
  });
}

describe("draining a node for maintenance", () => {
  it("cordons the node first and leaves it cordoned after a failure", () => {
    const plan = drain("sssa", 0);
    expect(waves(plan)).toEqual([["cordon"], ["drain.pi-1"]]);
    expect(plan.steps.map(({ node }) => node)).toEqual(["node-2-0000", "node-2-0000"]);
    expect(plan.onFailure).toBe("keep");
  });

  it("warns that pods will stop if no other node is up", () => {
    expect(drain("s.a", 0).remarks[0]).toContain("No other node is up");
  });

  it("promises that pods stay with their pins", () => {
    expect(drain("sa", 1).remarks[0]).toContain("So do pods that use its pins");
  });

  it("is refused if the node or every server is down", () => {
    expect(() => drain("s.a", 1)).toThrow("pi-2 is down");
    expect(() => drain("a.s", 0)).toThrow("All servers of cluster home are down");
  });
});
