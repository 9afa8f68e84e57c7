import type { AskingNode } from "@pi-controller/operations";
import { describe, expect, it } from "vitest";
import { planRotation } from "../plans/rotate-tokens.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";
import { clusterMembers, clusterRecord } from "../testing/members.fixture.ts";
import { sharePassword } from "./rotation.ts";

const cluster = clusterRecord();
const { steps } = planRotation(cluster, clusterMembers("ssa"));

function ask({
  self = "node-1-0000",
  node = "node-2-0000",
  uid = cluster.uid,
  isUndoing = false,
}): Promise<string> {
  const from: AskingNode = { node, operation: "1", isUndoing, steps: steps.filter((it) => it.node === node) };
  const host = { kubeconfig: () => Promise.reject(new Error("Kubernetes was asked")) };
  return sharePassword({ host, nodes: { self } } as unknown as NodeComponents, { ...cluster, uid }, from);
}

describe("a request for the new token", () => {
  it.each([
    ["from an agent", { node: "node-3-0000" }],
    ["for another cluster", { uid: "01KCWQ7M1V0000000000000001" }],
    ["by a server that does not create it", { self: "node-2-0000", node: "node-1-0000" }],
    ["from a step that is being undone", { isUndoing: true }],
  ])("is refused %s", async (_what, change) => {
    await expect(ask(change)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  it("is checked against Kubernetes even if it matches the plan", async () => {
    await expect(ask({})).rejects.toThrow("Kubernetes was asked");
  });
});
