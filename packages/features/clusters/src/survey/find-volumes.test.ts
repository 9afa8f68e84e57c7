import type { CallContext } from "@pi-controller/procedures";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { PlannedVolume } from "../contract/index.ts";
import { remarksOnVolumes } from "../plans/volume-remarks.ts";
import { findVolumes } from "./find-volumes.ts";

/** Asks one node, which answers with an error. */
function askFailingNode(code: ErrorCode, action: PlannedVolume["action"]): Promise<readonly PlannedVolume[]> {
  const components: Parameters<typeof findVolumes>[0] = {
    calls: { call: () => Promise.reject(new MeshError(code, "No answer")) },
    nodes: { self: "node-a-0000", nameOf: () => "pi-a", all: () => [], isAlive: () => true },
  };
  return findVolumes(components, { id: "home", nodes: ["node-a-0000"], action }, {} as CallContext);
}

it("refuses to plan with an older peer, which would delete volumes that are to be kept", async () => {
  await expect(askFailingNode("UNIMPLEMENTED", "keep")).rejects.toMatchObject({
    code: "FAILED_PRECONDITION",
    message: expect.stringContaining("pi-a runs an older version"),
  });
});

it("lets an older peer delete its volumes when the user has asked for that", async () => {
  expect(remarksOnVolumes(await askFailingNode("UNIMPLEMENTED", "delete"))).toEqual([
    "The volumes on pi-a (size unknown) are deleted, and no backup has them.",
  ]);
});

it("does not take a node that fails to answer for one without volumes", async () => {
  await expect(askFailingNode("UNAVAILABLE", "delete")).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
