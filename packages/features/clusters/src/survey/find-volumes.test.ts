import type { CallContext } from "@pi-controller/procedures";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import type { PlannedVolume } from "../contract/index.ts";
import { findVolumes } from "./find-volumes.ts";

/** Asks one node, which answers with an error. */
function askFailingNode(code: ErrorCode, action: PlannedVolume["action"]): Promise<readonly PlannedVolume[]> {
  const components: Parameters<typeof findVolumes>[0] = {
    calls: { call: () => Promise.reject(new MeshError(code, "No answer")) },
    nodes: { self: "node-a-0000", nameOf: () => "pi-a", all: () => [], isAlive: () => true },
  };
  return findVolumes(components, { id: "home", nodes: ["node-a-0000"], action }, {} as CallContext);
}

it.each(["keep", "delete"] as const)(
  "refuses to %s the volumes of a node that cannot list them",
  async (action) => {
    await expect(askFailingNode("UNIMPLEMENTED", action)).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
  },
);

it("does not treat a node that fails to respond as having no volumes", async () => {
  await expect(askFailingNode("UNAVAILABLE", "delete")).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
