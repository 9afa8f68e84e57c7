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

it("refuses to plan if an older peer would delete volumes that should be kept", async () => {
  await expect(askFailingNode("UNIMPLEMENTED", "keep")).rejects.toMatchObject({
    code: "FAILED_PRECONDITION",
    message: expect.stringContaining("pi-a runs an older version"),
  });
});

it("lets an older peer delete its volumes if the user requested that", async () => {
  expect(remarksOnVolumes(await askFailingNode("UNIMPLEMENTED", "delete"))).toEqual([
    "The volumes on pi-a (size unknown) are deleted, and are not in any backup.",
  ]);
});

it("does not treat a node that fails to respond as having no volumes", async () => {
  await expect(askFailingNode("UNAVAILABLE", "delete")).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
