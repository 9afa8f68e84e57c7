import { describe, expect, it } from "vitest";
import { type Plan, planSchema } from "../contract/plan.ts";
import {
  GIBIBYTE,
  type RequestChanges,
  sampleBoard,
  sampleCluster,
  sampleFacts,
  sampleFunction,
  sampleRequest,
} from "./facts.fixture.ts";
import { baseRevision, type PlanCluster, type PlanFacts } from "./facts.ts";
import { makePlan } from "./make-plan.ts";

const home = sampleCluster("home", [0.99, 0.99, 0.99]);
const edge = sampleCluster("edge", [0.99]);
const threeNines = { availability: 0.999 };

function plan(clusters: readonly PlanCluster[], request: RequestChanges, changes?: Partial<PlanFacts>): Plan {
  return planSchema.parse(makePlan(sampleFacts(clusters, request, changes)));
}

/** The facts for an update of a deployment that was planned like this. */
function after(clusters: readonly PlanCluster[], request: RequestChanges): Partial<PlanFacts> {
  return { previous: { request: sampleFacts(clusters, request).request, plan: plan(clusters, request) } };
}

function replicas({ units }: Plan): Record<string, number | undefined> {
  return Object.fromEntries(units.map(({ cluster, functions }) => [cluster, functions[0]?.replicas]));
}

describe("planning a function's replicas", () => {
  it("shows the calculations for availability and throughput", () => {
    const result = plan([home], { requirements: { ...threeNines, minThroughputRps: 200 } });
    expect(result.obstacles).toEqual([]);
    expect(result.calculations[0]?.explanation).toEqual([
      "2 replicas in home.",
      "Throughput: 200 requests a second, at an assumed 100 per replica, need 2 replicas.",
      "Availability: one replica must be up. At worst it runs on home-1 (99%) and home-2 (99%), which gives " +
        "1 − 0.01 × 0.01 = 99.99%. The target is 99.9%.",
    ]);
  });

  it("counts replicas in all clusters towards availability, with one in each", () => {
    const result = plan([home, edge], { targetClusters: ["edge", "home"], requirements: threeNines });
    expect(Object.entries(replicas(result))).toEqual([
      ["edge", 1],
      ["home", 1],
    ]);
  });

  it("gives the larger cluster more of the throughput", () => {
    const request = {
      targetClusters: ["home", "edge"],
      requirements: { minThroughputRps: 200 },
      web: { replicaThroughputRps: 50 },
    };
    expect(replicas(plan([home, edge], request))).toEqual({ home: 3, edge: 1 });
  });

  it("refuses an unattainable target and suggests a fix", () => {
    expect(plan([edge], { requirements: { availability: 0.99999 } }).obstacles).toEqual([
      "Function web cannot reach 99.999% in edge: the best is 99%. Add 2 nodes that can run it, or lower the target.",
    ]);
    expect(plan([home], { requirements: threeNines, web: { maxReplicas: 1 } }).obstacles[0]).toContain(
      "Allow more than 1 replica",
    );
    expect(plan([home], { requirements: { availability: 0.9999999999 } }).obstacles[0]).toContain(
      "cannot reach 99.99999999% in home: the best is 99.9999%.",
    );
    expect(plan([home], { requirements: { availability: 1 } }).obstacles[0]).toContain("No number of nodes");
  });

  it("refuses a throughput that exceeds the capacity", () => {
    const web = { resources: { cpuRequestMillis: 2_000 } };
    expect(plan([edge], { requirements: { minThroughputRps: 300 }, web }).obstacles[0]).toContain(
      "needs 3 replicas for 300 requests a second, but can have only 2 in edge. " +
        "Room on each node: 2 on edge-1 (4000m of CPU, at 2000m of CPU per replica). Add nodes",
    );
  });

  it("refuses more pods than the nodes allow, even without resource requests", () => {
    expect(plan([home], { requirements: { minThroughputRps: 100_000 } }).obstacles[0]).toContain(
      "needs 1000 replicas for 100000 requests a second, but can have only 330 in home. " +
        "Room on each node: 110 on home-1, home-2 and home-3 (110 pods, at 1 pod per replica).",
    );
    expect(plan([edge], { web: { minReplicas: 111 } }).obstacles[0]).toContain("has room for 110");
  });

  it("refuses functions that fit individually but not together", () => {
    const resources = { memoryRequestBytes: 3 * GIBIBYTE };
    const functions = ["a", "b"].map((name) => sampleFunction({ key: name, name, resources }));
    expect(plan([edge], { functions }).obstacles).toEqual([
      expect.stringContaining("need 6144 MiB of memory in edge, but its nodes have room for 4096 MiB"),
    ]);
  });

  it("excludes an unreliable node if no more replicas are allowed", () => {
    const result = plan([sampleCluster("a", [0.5, 0.9995])], {
      requirements: threeNines,
      web: { maxReplicas: 1 },
    });
    expect(result.units[0]?.functions[0]).toMatchObject({ replicas: 1, nodes: ["a-2"] });
  });

  it("scales to zero only without requirements", () => {
    expect(replicas(plan([home], { web: { minReplicas: 0 } }))).toEqual({ home: 0 });
    expect(replicas(plan([home], { web: { minReplicas: 0 }, requirements: threeNines }))).toEqual({
      home: 2,
    });
  });

  it("allows an undo that misses the target, with a warning", () => {
    const result = plan([edge], { requirements: threeNines }, { isUndo: true });
    expect(result.obstacles).toEqual([]);
    expect(result.warnings.join()).toContain("cannot reach 99.9%");
  });
});

describe("placement", () => {
  const pins = { free: [17], i2cBuses: [1], spiDevices: ["0.1"], milliwattsLeft: 0 };
  const mixed = sampleCluster("a", [
    { pins },
    {
      pins: { free: [], i2cBuses: [], spiDevices: [], milliwattsLeft: 0 },
      board: sampleBoard({ memoryBytes: GIBIBYTE, architecture: "x64" }, "sd-card"),
    },
  ]);
  const none = { pins: [], buses: [] };

  it.each<[string, RequestChanges["web"]]>([
    ["GPIO17 is missing or in use", { placement: { ...none, pins: [{ gpio: 17, mode: "input" }] } }],
    [
      "I2C bus 1 is not enabled",
      { placement: { ...none, buses: [{ kind: "i2c", bus: 1, addresses: ["0x48"] }] } },
    ],
    [
      "SPI device 0.1 is not enabled",
      { placement: { ...none, buses: [{ kind: "spi", bus: 0, chipSelect: 1 }] } },
    ],
    ["1024 MiB of memory, but 2048 MiB are needed", { placement: { ...none, minMemoryBytes: 2 * GIBIBYTE } }],
    ["1024 MiB of memory, but 3072 MiB are needed", { resources: { memoryLimitBytes: 3 * GIBIBYTE } }],
    ["system disk is not an SSD", { placement: { ...none, disk: "ssd" } }],
  ])("excludes a node: %s", (reason, web = {}) => {
    const result = plan([mixed], { web });
    expect(result.units[0]?.functions[0]?.nodes).toEqual(["a-1"]);
    expect(result.calculations[0]?.explanation).toContain(`Not on a-2 (${reason}).`);
  });

  it.each([
    ["accepts a fast USB disk", { bytes: 64e9, syncMs: 3 }, true],
    ["refuses a slow USB stick", { bytes: 64e9, syncMs: 40 }, false],
    ["accepts a USB disk that has replaced a slow one", { bytes: 16e9, syncMs: 40 }, true],
    ["accepts an unmeasured USB disk", undefined, true],
  ])("%s as the SSD beside a system card", (_, dataDisk, isAccepted) => {
    const storage = [
      { name: "mmcblk0", type: "sd-card" as const, bytes: 32e9, root: true },
      { name: "sda", type: "usb" as const, bytes: 64e9, root: false, volumes: true },
    ];
    const nodes = edge.nodes.map((it) => ({ ...it, dataDisk, board: it.board && { ...it.board, storage } }));
    const { obstacles } = plan([{ ...edge, nodes }], { web: { placement: { ...none, disk: "ssd" } } });
    expect(obstacles.length === 0).toBe(isAccepted);
  });

  it.each([
    ["card", "sd-card", "nvme"],
    ["ssd", "nvme", "hdd"],
  ] as const)("accepts a system on the wanted %s, wherever the volumes are", (disk, system, data) => {
    const storage = [
      { name: "one", type: system, bytes: 32e9, root: true },
      { name: "two", type: data, bytes: 64e9, root: false, volumes: true },
    ];
    const nodes = edge.nodes.map((it) => ({ ...it, board: it.board && { ...it.board, storage } }));
    expect(plan([{ ...edge, nodes }], { web: { placement: { ...none, disk } } }).obstacles).toEqual([]);
  });

  it("does not restrict the nodes if all of them are eligible", () => {
    expect(plan([mixed], {}).units[0]?.functions[0]?.nodes).toBeNull();
  });

  it.each([{ disk: "ssd" as const }, { minMemoryBytes: GIBIBYTE }])(
    "excludes nodes that join later, given %o",
    (condition) => {
      const web = { placement: { ...none, ...condition } };
      expect(plan([edge], { web }).units[0]?.functions[0]?.nodes).toEqual(["edge-1"]);
    },
  );

  it("puts at most one replica on a node whose pin it claims", () => {
    const placement = { ...none, pins: [{ gpio: 17, mode: "output" as const }] };
    expect(plan([mixed], { web: { placement } }).units[0]?.functions[0]?.maxReplicas).toBe(1);
    expect(plan([mixed], { web: { placement, minReplicas: 2 } }).obstacles[0]).toContain("has room for 1");
  });

  it("pins an uploaded image and detects a missing architecture", () => {
    const image = {
      pinnedReference: "hello@sha256:1",
      digest: "sha256:1",
      architectures: ["amd64" as const],
    };
    const images = new Map([["hello:1", image]]);
    expect(plan([mixed], {}, { images }).units[0]?.functions[0]).toMatchObject({
      image: "hello@sha256:1",
      nodes: ["a-2"],
    });
    expect(plan([edge], {}, { images }).obstacles).toEqual([
      "No node of edge can run function web: edge-1 (the image was uploaded for amd64, but not for arm64).",
    ]);
    expect(plan([edge], {}).warnings[0]).toContain("hello:1 was not uploaded");
  });
});

describe("planning the object store", () => {
  const stateful = { consistency: "none", requirements: threeNines } as const;

  it("places a quorum and enough function replicas in one cluster", () => {
    const result = plan([home, edge], { ...stateful, targetClusters: ["edge", "home"] });
    expect(
      result.units.map(({ store }) => store && [store.engine, store.replicas, store.partitions]),
    ).toEqual([null, ["valkey", 3, [0]]]);
    expect(replicas(result)).toEqual({ edge: 1, home: 2 });
    expect(result.calculations[1]?.explanation[1]).toContain("0.029403 (2 up) + 0.970299 (3 up) = 99.9702%");
  });

  it("reports how many more nodes are needed", () => {
    expect(plan([sampleCluster("a", [0.99, 0.99])], stateful).obstacles).toEqual([
      "The store cannot reach 99.9% in a: the best is 99%, with 1 replica. Add 1 node that can run it, or lower the target.",
    ]);
  });

  it("excludes a node that would make the quorum too unreliable", () => {
    const result = plan([sampleCluster("a", [0.99, 0.5, 0.99, 0.99])], stateful);
    expect(result.units[0]?.store).toMatchObject({ replicas: 3, nodes: ["a-1", "a-3", "a-4"] });
  });

  it("runs etcd on a node that boots from a card and keeps its volumes on an SSD", () => {
    const storage = [
      { name: "mmcblk0", type: "sd-card", bytes: 32e9, root: true },
      { name: "nvme0n1", type: "nvme", bytes: 256e9, root: false, volumes: true },
    ] as const;
    const cluster = sampleCluster("a", [{ board: sampleBoard({ storage: [...storage] }) }]);
    expect(plan([cluster], { consistency: "strong" }).obstacles).toEqual([]);
  });

  it("replicates etcd by default and keeps it off SD cards", () => {
    expect(plan([home], { consistency: "strong" }).units[0]?.store).toMatchObject({
      engine: "etcd",
      replicas: 3,
    });
    const cards = sampleCluster("a", [{ board: sampleBoard({}, "sd-card") }]);
    expect(plan([cards], { consistency: "strong" }).obstacles[0]).toContain(
      "etcd does not run on an SD card",
    );
    expect(plan([cards], { consistency: "none" }).warnings.join()).toContain("SD card of a-1");
  });

  it("keeps existing partitions in place and distributes new ones", () => {
    const before = after([home, edge], { consistency: "none", targetClusters: ["edge"] });
    const request = {
      consistency: "none",
      targetClusters: ["home", "edge"],
      store: { partitions: 3 },
    } satisfies RequestChanges;
    expect(plan([home, edge], request, before).units.map(({ store }) => store?.partitions)).toEqual([
      [2],
      [0, 1],
    ]);
  });

  it.each<[string, RequestChanges]>([
    ["holds objects, which cannot move", { targetClusters: ["edge"] }],
    ["cannot be reduced", { store: { partitions: 1 } }],
    ["cannot be changed to etcd", { consistency: "strong" }],
    ["cannot be changed to valkey with 3 replicas", { store: { partitions: 2, replicas: 3 } }],
    ["but not 2", { store: { partitions: 2, replicas: 2 } }],
    ["An existing store cannot grow", { requirements: threeNines }],
  ])("refuses a change that would lose objects: %s", (obstacle, change) => {
    const first = {
      consistency: "none",
      targetClusters: ["home"],
      store: { partitions: 2 },
    } satisfies RequestChanges;
    expect(
      plan([home, edge], { ...first, ...change }, after([home, edge], first)).obstacles.join(),
    ).toContain(obstacle);
  });

  it("keeps its nodes and only warns when they become less reliable", () => {
    const result = plan([sampleCluster("home", [0.5, 0.99, 0.99, 0.99])], stateful, after([home], stateful));
    expect(result.obstacles).toEqual([]);
    expect(result.units[0]?.store).toMatchObject({ replicas: 3, nodes: null });
    expect(result.warnings.join()).toContain("The store cannot reach 99.9%");
  });

  it("uses the last revision with a store as its base if a later one dropped it", () => {
    const [withStore, without] = [sampleRequest({ consistency: "none" }), sampleRequest()];
    const history = [{ request: withStore }, { request: without }];
    expect([baseRevision(history, withStore), baseRevision(history, without)]).toEqual(history);
  });

  it("starts empty in another cluster once its cluster is deleted", () => {
    const result = plan([home], { consistency: "none" }, after([edge], { consistency: "none" }));
    expect(result.units[0]?.store?.partitions).toEqual([0]);
    expect(result.warnings[0]).toContain("edge no longer exists");
  });
});

describe("choosing clusters", () => {
  const other = sampleCluster("other", [0.99]);

  it("picks the best cluster, or the fewest that reach the target", () => {
    expect(replicas(plan([edge, home], { requirements: threeNines }))).toEqual({ home: 2 });
    expect(replicas(plan([edge, other], { requirements: threeNines }))).toEqual({ edge: 1, other: 1 });
    expect(replicas(plan([edge, home], { candidateClusters: ["edge"] }))).toEqual({ edge: 1 });
  });

  it("keeps the current clusters while they meet the requirements", () => {
    const before = after([edge], {});
    expect(plan([edge, home], {}, before).summary).toBe("Stays in edge.");
    expect(replicas(plan([edge, home], { requirements: threeNines }, before))).toEqual({ edge: 1, home: 1 });
  });

  it("refuses clusters that do not exist", () => {
    expect(plan([home], { targetClusters: ["home", "hone"] }).obstacles).toEqual([
      "There is no cluster called hone. The mesh has home. Correct the file, or override its clusters with --cluster.",
    ]);
    expect(plan([], {}).obstacles).toEqual(["The mesh has no cluster. Create one first."]);
  });
});

describe("a cluster's servers", () => {
  const planWith = (servers: number, changes: { readonly consistency?: "none" }) => {
    const nodes = [0, 1, 2].map((index) => ({ isServer: index < servers }));
    return makePlan(
      sampleFacts([sampleCluster("home", nodes)], { ...changes, requirements: { availability: 0.999 } }),
    );
  };

  it("limit the availability of objects, with a warning", () => {
    const plan = planWith(1, { consistency: "none" });
    expect(plan.availability).toBeCloseTo(0.99 * 0.999702, 6);
    expect(plan.obstacles).toEqual([]);
    expect(plan.warnings).toContain(
      "Requests for objects in home reach only 98.97%, not 99.9%, because they depend on its 1 server. Use a cluster with 3 servers.",
    );
  });

  it("cause no warning if they meet the target", () => {
    const plan = planWith(3, { consistency: "none" });
    expect(plan.availability).toBeGreaterThan(0.999);
    expect(plan.warnings.join()).not.toContain("server");
  });

  it("do not count for an app without objects", () => {
    expect(planWith(1, {}).availability).toBeCloseTo(0.9999, 6);
  });
});
