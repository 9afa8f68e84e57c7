import { expect, it } from "vitest";
import type { DeploymentStatus, UnitView } from "../contract/status.ts";
import { clusterApp } from "./cluster-apps.ts";

function appWith(state: DeploymentStatus["state"], changes: Partial<UnitView> = {}) {
  const functions = [{ name: "web", ready: 1, desired: 1, volumeNode: "pi-b" }];
  const unit: UnitView = {
    cluster: "home",
    state: "Available",
    reason: "",
    message: "",
    revision: 1,
    functions,
    store: null,
    ...changes,
  };
  const status: DeploymentStatus = {
    state,
    rollout: "complete",
    isSettled: true,
    summary: "Summary.",
    units: [unit],
    urls: ["http://kuma.example"],
  };
  const nodes = ["pi-a", "pi-b"].map((kubeName) => ({
    node: `id-${kubeName}`,
    kubeName,
    role: "server" as const,
  }));
  return clusterApp({ id: "kuma", revision: null, status }, (id) => ({ id, uid: id, nodes }));
}

it("lists a running app with its address and the node of its volumes", () => {
  expect(appWith("Available")).toMatchObject({
    state: "running",
    problem: null,
    nodes: ["id-pi-b"],
    clusters: ["home"],
    urls: ["http://kuma.example"],
  });
});

it.each<[string, Partial<UnitView>]>([
  ["crashing", { state: "Degraded", reason: "CrashLoopBackOff" }],
  ["unhealthy", { state: "Degraded", reason: "Unschedulable" }],
  ["unknown", { state: "Unknown", reason: "ClusterUnreachable" }],
])("lists a degraded app as %s if its unit is %j", (state, unit) => {
  expect(appWith("Degraded", unit)).toMatchObject({ state, problem: "Summary." });
});
