import type { CallContext } from "@pi-controller/procedures";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { sampleFacts } from "./facts.fixture.ts";
import { Planner, type PlannerComponents } from "./planner.ts";

it.each([
  ["a Compose app", "kuma.example"],
  ["a node", "home.example"],
])("refuses a host that %s has", async (owner, host) => {
  const planner = new Planner({
    appHosts: () => ["kuma.example"],
    clock: new VirtualClock(),
    clusters: { names: () => ["home"] },
    findCluster: () => undefined,
    images: { find: async () => undefined },
    isNodeHost: async (each: string) => each === "home.example",
  } as unknown as PlannerComponents);
  const { request } = sampleFacts([], { web: { host } });
  const plan = await planner.plan({ request, history: [], inUse: [], others: [] }, {} as CallContext);
  expect(plan.obstacles.join()).toContain(`belongs to ${owner}`);
});
