import { silentLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { claimName } from "../runtime/names.ts";
import { askServers } from "./cluster-inspection.ts";
import { type RequestChanges, sampleCluster, sampleFacts } from "./facts.fixture.ts";
import type { PlanCluster, PlanFacts } from "./facts.ts";
import { makePlan } from "./make-plan.ts";
import type { ClusterInspection } from "./node-procedures.ts";

const DATA = { name: "data", path: "/data", sizeBytes: 2 ** 30 };
const EMPTY: ClusterInspection = { volumes: [], hasDefaultStorageClass: true, hasIngressClass: true };

function cluster(id: string, uptimes: number[], inspection: Partial<ClusterInspection> = {}): PlanCluster {
  return { ...sampleCluster(id, uptimes), inspection: { ...EMPTY, ...inspection } };
}

const dataOn = (node: string) => ({ volumes: [{ claim: claimName("hello", "web", "data"), node }] });
const home = cluster("home", [0.9, 0.99, 0.999]);

function deploy(clusters: PlanCluster[], request: RequestChanges = {}, changes: Partial<PlanFacts> = {}) {
  const facts = sampleFacts(clusters, { web: { volumes: [DATA] }, ...request }, changes);
  return { request: facts.request, plan: makePlan(facts) };
}

describe("a function with volumes", () => {
  it("gets one replica, and cannot scale", () => {
    expect(deploy([home]).plan).toMatchObject({
      units: [{ functions: [{ replicas: 1, maxReplicas: 1 }] }],
      obstacles: [],
    });
  });

  it("meets a target by starting on a reliable node", () => {
    const { plan } = deploy([home], { requirements: { availability: 0.995 } });
    expect(plan).toMatchObject({ units: [{ functions: [{ nodes: ["home-3"] }] }], obstacles: [] });
  });

  it("is not spread over clusters to meet a target", () => {
    const { plan } = deploy([home, cluster("edge", [0.99])], { requirements: { availability: 0.9999 } });
    expect(plan.units).toHaveLength(1);
    expect(plan.obstacles.join()).toContain("Its volumes limit it to one replica");
  });

  it("is as available as the node that has them", () => {
    const { plan } = deploy([cluster("home", [0.9, 0.99], dataOn("home-2"))]);
    expect(plan.availability).toBeCloseTo(0.99);
    expect(plan.calculations[0]?.explanation.join()).toContain("They are on home-2");
  });

  it.each([undefined, 0.95])("keeps its unit once they are bound, with the target %s", (availability) => {
    const request = { requirements: { availability } };
    const previous = deploy([home], request);
    const bound = cluster("home", [0.9, 0.99, 0.999], dataOn("home-2"));
    expect(deploy([bound], request, { previous }).plan.units).toEqual(previous.plan.units);
  });

  it("returns to the cluster where a deleted deployment left them", () => {
    const { plan } = deploy([home, cluster("edge", [0.9], dataOn("edge-1"))]);
    expect(plan).toMatchObject({ units: [{ cluster: "edge" }], obstacles: [] });
  });

  it("does not move away from a cluster that does not answer", () => {
    const previous = deploy([home]);
    const { plan } = deploy([sampleCluster("home", [0.9]), cluster("edge", [0.99])], {}, { previous });
    expect(plan.obstacles.join()).toContain("No server of home answers");
  });

  it.each<[string, PlanCluster[], string[]]>([
    ["runs in one cluster", [home, cluster("edge", [0.9])], ["home", "edge"]],
    ["The volumes are in edge, and cannot move", [home, cluster("edge", [0.9], dataOn("edge-1"))], ["home"]],
    ["home-7, which has left home", [cluster("home", [0.9], dataOn("home-7"))], []],
    ["no default storage class", [cluster("home", [0.9], { hasDefaultStorageClass: false })], []],
  ])("is refused with: %s", (message, clusters, targetClusters) => {
    expect(deploy(clusters, { targetClusters }).plan.obstacles.join()).toContain(message);
  });

  it.each([
    ["is no longer mounted. Its data is kept", undefined],
    ["keeps the size that it was created with", [{ ...DATA, sizeBytes: 2 ** 32 }]],
  ])("gets the warning that a volume %s", (message, volumes) => {
    const { plan } = deploy([home], { web: { volumes } }, { previous: deploy([home]) });
    expect(plan.warnings.join()).toContain(message);
  });
});

describe("a function with a host", () => {
  const request = { web: { host: "kuma.example" } };

  it("is refused if the host is taken", () => {
    const takenHosts = new Map([["kuma.example", "the app other"]]);
    expect(deploy([home], request, { takenHosts }).plan.obstacles.join()).toContain(
      "belongs to the app other",
    );
  });

  it("gets a warning in a cluster without an ingress controller", () => {
    const { plan } = deploy([cluster("home", [0.9], { hasIngressClass: false })], request);
    expect(plan.warnings.join()).toContain("home has no ingress controller");
  });
});

it("uses another server's answer if one fails", async () => {
  const call = async (_: unknown, { node }: { node: string }) =>
    node === "busy" ? Promise.reject(new MeshError("UNAVAILABLE", "No answer")) : EMPTY;
  const components = { calls: { call }, logger: silentLogger, nodes: { isAlive: () => true } };
  const nodes = ["busy", "idle"].map((node) => ({ node, kubeName: node, role: "server" as const }));
  expect(await askServers(components as never, { id: "home", uid: "1", nodes }, "hello", {} as never)).toBe(
    EMPTY,
  );
});
