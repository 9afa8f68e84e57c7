import { type DeploymentRequest, defaultRolloutPolicy, type FunctionSpec } from "../registry/model.ts";
import type { PlanCluster, PlanFacts, PlanNode } from "./facts.ts";

export const GIBIBYTE = 2 ** 30;

export function sampleFunction(changes: Partial<FunctionSpec> = {}): FunctionSpec {
  return {
    key: "web",
    name: "web",
    description: "",
    image: "hello:1",
    port: 8080,
    protocol: "http",
    env: {},
    secretEnv: {},
    resources: {},
    placement: { pins: [], buses: [] },
    mayCall: [],
    ...changes,
  };
}

export interface RequestChanges extends Partial<Omit<DeploymentRequest, "requirements">> {
  readonly requirements?: Partial<DeploymentRequest["requirements"]>;
  /** Changes to the one function. */
  readonly web?: Partial<FunctionSpec>;
  /** Makes the class store objects, on which its function is called. */
  readonly consistency?: "none" | "strong";
}

export function sampleRequest({
  consistency,
  requirements,
  web,
  ...changes
}: RequestChanges = {}): DeploymentRequest {
  const binding = {
    name: "web",
    functionKey: "web",
    access: "public",
    isStateless: consistency === undefined,
  } as const;
  return {
    key: "hello",
    name: "hello",
    package: { name: "hello", version: "1" },
    class: {
      key: "hello",
      description: "",
      state: consistency ? { consistency } : null,
      bindings: [binding],
    },
    functions: [sampleFunction(web)],
    targetClusters: [],
    candidateClusters: [],
    templates: {},
    requirements: { isRecommendOnly: false, ...requirements },
    rollout: defaultRolloutPolicy,
    priority: "normal",
    store: { partitions: 1 },
    ...changes,
  };
}

export function sampleBoard(
  changes: Partial<PlanNode["board"]> = {},
  disk: "nvme" | "sd-card" = "nvme",
): PlanNode["board"] {
  const storage = [{ name: "disk", type: disk, bytes: 64 * GIBIBYTE, root: true }];
  return { architecture: "arm64", cpuCores: 4, memoryBytes: 4 * GIBIBYTE, storage, ...changes };
}

/** Its nodes are called `ID-1`, `ID-2` and so on. @param nodes each an uptime, or changes to a node of 99% */
export function sampleCluster(id: string, nodes: readonly (number | Partial<PlanNode>)[]): PlanCluster {
  return {
    id,
    nodes: nodes.map((node, index) => ({
      name: `${id}-${index + 1}`,
      uptime: 0.99,
      basis: "assumed",
      observedMs: 0,
      downMs: 0,
      isAlive: true,
      isServer: false,
      board: sampleBoard(),
      pins: undefined,
      ...(typeof node === "number" ? { uptime: node } : node),
    })),
  };
}

export function sampleFacts(
  clusters: readonly PlanCluster[],
  request: RequestChanges = {},
  changes: Partial<PlanFacts> = {},
): PlanFacts {
  return {
    request: sampleRequest(request),
    clusters,
    images: new Map(),
    takenHosts: new Map(),
    previous: undefined,
    isUndo: false,
    ...changes,
  };
}
