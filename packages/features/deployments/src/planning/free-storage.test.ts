import { describe, expect, it } from "vitest";
import { claimName } from "../runtime/names.ts";
import { sampleCluster, sampleFacts } from "./facts.fixture.ts";
import type { PlanNode } from "./facts.ts";
import { measureFreeStorage } from "./free-storage.ts";
import { makePlan } from "./make-plan.ts";
import type { ClusterInspection } from "./node-procedures.ts";
import { planStore } from "./store-plan.ts";

const GIB = 2 ** 30;
const free = (...gibibytes: number[]) => gibibytes.map((each) => ({ freeStorageBytes: each * GIB }));

describe("a function with two volumes of 5 GiB", () => {
  const volumes = ["a", "b"].map((name) => ({ name, path: `/${name}`, sizeBytes: 5 * GIB }));

  function place(nodes: Partial<PlanNode>[], changes: Partial<ClusterInspection> = {}) {
    const inspection = { volumes: [], hasDefaultStorageClass: true, hasIngressClass: true, ...changes };
    const plan = makePlan(
      sampleFacts([{ ...sampleCluster("home", nodes), inspection }], { web: { volumes } }),
    );
    expect(plan.obstacles).toEqual([]);
    return {
      nodes: plan.units[0]?.functions[0]?.nodes,
      warnings: plan.warnings.filter((text) => text.includes("fill")),
    };
  }

  it("goes only to nodes with space for both", () => {
    expect(place(free(9, 10, 50))).toEqual({ nodes: ["home-2", "home-3"], warnings: [] });
  });

  it("takes the emptiest node with a warning if none has enough space", () => {
    expect(place(free(2, 8, 4))).toEqual({
      nodes: ["home-2"],
      warnings: [
        "Function web may fill the disk of home-2, which has 8192 MiB of free storage, but 10240 MiB are needed.",
      ],
    });
  });

  it("can use a node that does not report its space", () => {
    expect(place([...free(2), {}]).nodes).toEqual(["home-2"]);
  });

  it("is not confined to a node that is down", () => {
    expect(place([...free(2), { isAlive: false }]).nodes).toBeNull();
  });

  it("needs no space for a volume that exists", () => {
    const existing = [{ claim: claimName("hello", "web", "a"), node: "home-1" }];
    expect(place(free(5, 50), { volumes: existing }).warnings).toEqual([]);
  });

  it("ignores the nodes' disks if another driver stores the volumes", () => {
    expect(place(free(1, 2), { hasOtherStorage: true })).toEqual({ nodes: null, warnings: [] });
  });
});

describe("a store", () => {
  const cluster = sampleCluster("home", free(0.1, 0.5, 9, 9));

  it("keeps three replicas, on the emptiest nodes", () => {
    const { store } = planStore(sampleFacts([cluster]), cluster, "strong");
    expect(store).toMatchObject({ replicas: 3, nodes: ["home-2", "home-3", "home-4"] });
  });

  it("stays on nodes that have filled up since", () => {
    const empty = sampleCluster("home", free(9, 9, 9, 9));
    const facts = sampleFacts([empty]);
    const store = { ...planStore(facts, empty, "strong").store, partitions: [0] };
    const plan = makePlan(facts);
    const previous = {
      request: facts.request,
      plan: { ...plan, units: plan.units.map((unit) => ({ ...unit, store })) },
    };
    expect(planStore({ ...facts, previous }, cluster, "strong").store.nodes).toBeNull();
  });
});

it("measures the file system on which a missing folder would be created", async () => {
  expect(await measureFreeStorage("/proc/missing/storage")).toBe(0);
  expect(await measureFreeStorage("/dev/shm/missing/storage")).toBeGreaterThan(0);
});
