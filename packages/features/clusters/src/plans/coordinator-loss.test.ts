import { describe, expect, it } from "vitest";
import { plannedNodeSchema } from "../contract/index.ts";
import { loseCoordinator, momentsOf } from "../testing/coordinator-loss.fixture.ts";
import { clusterMembers, clusterRecord } from "../testing/members.fixture.ts";
import { planCreation } from "./create-cluster.ts";

describe("creating a cluster", () => {
  const plan = planCreation({
    record: clusterRecord(),
    nodes: clusterMembers("sssa").map((member) =>
      plannedNodeSchema.parse({ ...member, reason: "", findings: [] }),
    ),
    architectures: new Set(["arm64"]),
    timeFrom: [],
  });
  // All nodes are prepared at the same time, and fetch their files at the same time.
  const moments = momentsOf(plan).filter((at) => !/^(prepare|fetch)\.pi-[234]/.test(at));

  it.each(moments)("survives a coordinator that is killed at %s", async (at) => {
    await expect(loseCoordinator(plan, { at })).resolves.toBeUndefined();
  });

  it.each(moments)("survives a coordinator that is cut off at %s", async (at) => {
    await expect(loseCoordinator(plan, { at, how: "cut off" })).resolves.toBeUndefined();
  });
});
