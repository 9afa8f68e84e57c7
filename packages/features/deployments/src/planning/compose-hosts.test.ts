import type { CallContext } from "@pi-controller/procedures";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { sampleFacts } from "./facts.fixture.ts";
import { Planner, type PlannerComponents } from "./planner.ts";

it("refuses a host that a Compose app has", async () => {
  const planner = new Planner({
    appHosts: () => ["kuma.example"],
    clock: new VirtualClock(),
    clusters: { names: () => ["home"] },
    findCluster: () => undefined,
    images: { find: async () => undefined },
    membership: { all: () => [] },
  } as unknown as PlannerComponents);
  const { request } = sampleFacts([], { web: { host: "kuma.example" } });
  const plan = await planner.plan({ request, history: [], inUse: [], others: [] }, {} as CallContext);
  expect(plan.obstacles.join()).toContain("belongs to a Compose app");
});
