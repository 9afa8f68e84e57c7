import type { KubePod } from "@pi-controller/kube/objects";
import { expect, it } from "vitest";
import type { ClassRuntimeStatus } from "../runtime/status.ts";
import { CREATED_AT, classRuntime, viewOf } from "../runtime/view.fixture.ts";
import type { FunctionWorkload } from "../templates/function-workload.ts";
import { type Findings, runtimeStatus, statusChange } from "./runtime-status.ts";

const store = { state: "Available", replicas: 3, readyReplicas: 3 } as const;

function statusOf(findings: Partial<Findings>, previous?: ClassRuntimeStatus): ClassRuntimeStatus {
  const runtime = { ...classRuntime(), ...(previous && { status: previous }) };
  const view = viewOf(runtime, { nowMs: previous === undefined ? 0 : 1_000 });
  return runtimeStatus(view, { workloads: [], store, problems: [], ...findings });
}

it("takes its state and reason from the least healthy part", () => {
  expect(statusOf({})).toMatchObject({ state: "Available", ready: "3/3", conditions: [{ status: "True" }] });
  expect(
    statusOf({
      problems: [{ state: "Applying", reason: "ApplyFailed" }],
      store: { ...store, state: "Degraded", reason: "Unschedulable", readyReplicas: 2 },
    }),
  ).toMatchObject({
    state: "Degraded",
    reason: "Unschedulable",
    ready: "2/3",
    conditions: [{ status: "False" }],
  });
});

it("shortens a long message without splitting a character", () => {
  const { message = "" } = statusOf({ problems: [{ state: "Degraded", message: "🙂".repeat(1_000) }] });
  expect(message).toHaveLength(600);
  expect(message.isWellFormed()).toBe(true);
});

it("does not change over time or with the scaler's decisions", () => {
  const scaling = { web: { replicas: 2, reason: "load", decidedAt: CREATED_AT } };
  const written = { ...statusOf({}), scaling };
  expect(statusChange(written, statusOf({}, written))).toBe("none");
});

it("treats a new message for the same wait as a minor change", () => {
  const written: ClassRuntimeStatus = { state: "Progressing", reason: "Starting", ready: "0/2" };
  expect(statusChange(written, { ...written, reason: "Unschedulable" })).toBe("minor");
  expect(statusChange(written, { ...written, ready: "1/2" })).toBe("major");
  expect(statusChange(written, { ...written, observedGeneration: 2 })).toBe("major");
  expect(statusChange(written, { ...written, state: "Degraded" })).toBe("major");
});

it("names the nodes of a function's pods, without those that are terminating", () => {
  const pod = (nodeName: string, deletionTimestamp?: string) =>
    ({
      metadata: { deletionTimestamp },
      spec: { nodeName, containers: [] },
      status: {},
    }) as unknown as KubePod;
  const view = viewOf(classRuntime(), {
    pods: [pod("pi-c"), pod("pi-b", CREATED_AT), pod("pi-a"), pod("pi-c")],
  });
  const workloads = [
    { kind: "Deployment", name: "web", minReplicas: 3, spec: { key: "web" } } as FunctionWorkload,
  ];
  expect(runtimeStatus(view, { workloads, store, problems: [] }).functions?.[0]?.nodes).toEqual([
    "pi-a",
    "pi-c",
  ]);
});
