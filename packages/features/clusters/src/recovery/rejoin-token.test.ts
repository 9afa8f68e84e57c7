import type { AskingNode } from "@pi-controller/operations";
import { expect, it } from "vitest";
import type { NodeComponents } from "../steps/run-k3s.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { shareToken } from "./rejoin-token.ts";

it("gives no token to a node that is not joining again", async () => {
  const from = { steps: [{ action: "clusters.join", input: {} }] } as unknown as AskingNode;
  await expect(shareToken({} as NodeComponents, clusterRecord(), from)).rejects.toThrow("Only the servers");
});
