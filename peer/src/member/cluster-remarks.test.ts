import type { ClusterImpact } from "@pi-controller/clusters";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { clusterRemarks } from "./cluster-remarks.ts";

const pin = (kind: string, name: string, kubeName: string, pods: string[] = []) => ({
  kind,
  name,
  kubeName,
  pods,
  namespace: "default",
  resources: ["GPIO18"],
  state: "ready",
});
const app = (id: string, cluster: string, node: string, volumeNode?: string) => ({
  id,
  status: { units: [{ cluster, nodes: [node], functions: [{ volumeNode }] }] },
});
const workload = (namespace: string, name: string, nodeName: string, kind = "Deployment") => ({
  kind,
  name,
  namespace,
  pods: [{ health: "healthy", nodeName }],
});
const LISTS: Readonly<Record<string, readonly object[]>> = {
  "clusters.pins": [
    pin("PWMController", "fan", "pi-c"),
    pin("ResourceClaim", "blink-x7", "pi-c", ["blink"]),
    pin("GPIOPin", "lamp", "pi-a"),
  ],
  "deployments.list": [
    app("hello", "lab", "pi-c"),
    app("notes", "lab", "pi-c", "pi-c"),
    app("shop", "lab", "pi-a"),
    app("far", "other", "pi-c"),
  ],
  "workloads.list": [
    workload("default", "web", "pi-c"),
    workload("default", "db", "pi-a"),
    workload("default", "agent", "pi-c", "DaemonSet"),
    workload("kube-system", "coredns", "pi-c"),
  ],
};

function remarksOn(impact: Omit<ClusterImpact, "cluster">, error?: MeshError): Promise<readonly string[]> {
  const call = async ({ name }: { readonly name: string }) =>
    error ? Promise.reject(error) : { items: LISTS[name] };
  const calls = { call } as unknown as Pick<Procedures, "call">;
  return clusterRemarks(calls, { cluster: "lab", ...impact }, { timeoutMs: 10_000 } as CallContext);
}

const namesIn = (remarks: readonly string[]) => remarks.map((remark) => remark.split(": ").at(-1));

it("names the pins, apps and workloads on a node that is removed", async () => {
  expect(namesIn(await remarksOn({ change: "remove", kubeNames: ["pi-c"] }))).toEqual([
    "default/fan (GPIO18 on pi-c), default/blink (GPIO18 on pi-c).",
    "notes.",
    "hello.",
    "default/web.",
  ]);
});

it("names only the pins of pods for a drain", async () => {
  expect(namesIn(await remarksOn({ change: "drain", kubeNames: ["pi-c"] }))[0]).toBe(
    "default/blink (GPIO18 on pi-c).",
  );
});

it("names everything in a cluster that is deleted", async () => {
  expect(namesIn(await remarksOn({ change: "delete" }))).toEqual([
    expect.stringMatching(/fan.*blink.*lamp/),
    "hello, notes, shop.",
    "default/web, default/db, default/agent.",
  ]);
});

it("says so if a cluster cannot be asked", async () => {
  const remarks = await remarksOn({ change: "delete" }, new MeshError("UNAVAILABLE", "No server is up"));
  expect(remarks).toContain("Could not list the pins that are affected: No server is up");
});

it("names nothing that the caller may not see", async () => {
  expect(await remarksOn({ change: "delete" }, new MeshError("PERMISSION_DENIED", "No"))).toEqual([]);
});
