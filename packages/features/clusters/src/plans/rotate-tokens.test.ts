import { describe, expect, it } from "vitest";
import { loseCoordinator, momentsOf } from "../testing/coordinator-loss.fixture.ts";
import { clusterMembers, clusterRecord, waves } from "../testing/members.fixture.ts";
import { planUnknownRemoval } from "./remove-nodes.ts";
import { planRotation } from "./rotate-tokens.ts";

const rotation = planRotation(clusterRecord(), clusterMembers("ssa.a"));
const removal = planUnknownRemoval(clusterRecord(), "laptop", "node-1-0000");

describe("a token rotation", () => {
  it("stages the new token on every server before it rotates", () => {
    expect(waves(rotation).join(" ")).toBe(
      "check.pi-1 stage.pi-1 stage.pi-2 rotate.pi-1 restart.pi-1 restart.pi-2 sweep.pi-1 finish.pi-1 finish.pi-2",
    );
  });

  it.each([
    ["while a server is down", "ss.s", "pi-3 is down"],
    ["without a server", "aa", "no server left"],
  ])("is refused %s", (_when, spec, message) => {
    expect(() => planRotation(clusterRecord(), clusterMembers(spec))).toThrow(message);
  });
});

describe.each([rotation, removal])("$kind", (plan) => {
  it.each(momentsOf(plan))("finishes when its coordinator is killed at %s", async (at) => {
    await expect(loseCoordinator(plan, { at })).resolves.toBeUndefined();
  });
});
