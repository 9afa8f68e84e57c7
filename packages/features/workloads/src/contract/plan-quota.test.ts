import { parseQuantity } from "@pi-controller/kube/quantity";
import { describe, expect, it } from "vitest";
import { planQuota, requestOf } from "./plan-quota.ts";
import { setQuota } from "./quotas.ts";

const target = { cluster: "home", namespace: "shop" };
const plan = (request: object) => planQuota(setQuota.input.parse({ ...target, ...request }));

describe("a quota", () => {
  it("sets a default for each resource that containers must then specify", () => {
    expect(plan({ cpu: "2", pods: 0 })).toEqual({
      hard: { "requests.cpu": "2", pods: "0" },
      defaults: { "requests.cpu": "50m" },
    });
    expect(plan({ memoryLimit: "1Gi" }).defaults).toEqual({
      "requests.memory": "32Mi",
      "limits.memory": "256Mi",
    });
    expect(plan({ storage: "10Gi" })).toEqual({ hard: { "requests.storage": "10Gi" }, defaults: {} });
  });

  it.each([
    [{}, "at least one of"],
    [{ pods: 1, namespace: "kube-system" }, "namespace: must not be"],
    [{ cpu: "10m" }, "cpu: must be at least 50m"],
    [{ memoryLimit: "1Gi", defaultMemory: "512Mi" }, "defaultMemoryLimit: must be at least"],
    [{ memory: "512" }, "must be a size with a unit"],
    [{ memory: "512m" }, "must be a size with a unit"],
  ])("is rejected for %j", (request, message) => {
    expect(() => plan(request)).toThrow(message);
  });
});

it("parses Kubernetes quantities", () => {
  expect(["700m", "0.7", "1Ki", "1k", "1e3", "1E", "1X"].map(parseQuantity)).toEqual([
    0.7,
    0.7,
    1024,
    1000,
    1000,
    1e18,
    Number.NaN,
  ]);
});

it("is the same quota after it was read and saved again", () => {
  const target = { cluster: "home", namespace: "shop", createNamespace: false };
  const plan = planQuota({
    ...target,
    cpu: "2",
    memoryLimit: "1Gi",
    storage: "5Gi",
    pods: 20,
    defaultCpu: "100m",
  });
  const resources = Object.entries(plan.hard).map(([name, limit]) => ({ name, limit, used: null, ratio: 0 }));
  const quota = { ...target, name: "pi-controller", isManaged: true, resources, defaults: plan.defaults };
  expect(planQuota({ ...target, ...requestOf(quota) })).toEqual(plan);
});
