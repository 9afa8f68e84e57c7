import { expect, it } from "vitest";
import { clusterRecord } from "../testing/members.fixture.ts";
import { ownCondition } from "./recover-cluster.ts";

it("plans no recovery while a server's data disk is missing", async () => {
  const components = {
    nodes: { nameOf: () => "pi-a" },
    host: { inspectK3sData: async () => ({ missing: "no disk is mounted at /mnt/ssd" }) },
  } as unknown as Parameters<typeof ownCondition>[0];
  await expect(ownCondition(components, clusterRecord())).rejects.toThrow("On pi-a, no disk is mounted");
});
