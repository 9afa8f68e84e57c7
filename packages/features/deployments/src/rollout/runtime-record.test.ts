import { expect, it } from "vitest";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import { healthOf } from "./runtime-record.ts";

it("does not count the extra pods of a rolling update as ready", () => {
  const store = { state: "Progressing", replicas: 1, readyReplicas: 2 };
  const status = { observedGeneration: 1, state: "Progressing", store };
  const runtime = { metadata: { generation: 1 }, status } as unknown as ClassRuntime;
  const health = healthOf(runtime, { name: "hello", revisions: [], deletion: undefined, overruled: [] });
  expect(health.store).toEqual({ ready: 1, desired: 1 });
});

it("lists each node with a function's pod once", () => {
  const functions = [{ nodes: ["pi-c"] }, { nodes: ["pi-a", "pi-c"] }, {}];
  const status = { observedGeneration: 1, state: "Available", functions };
  const runtime = { metadata: { generation: 1 }, status } as unknown as ClassRuntime;
  const health = healthOf(runtime, { name: "hello", revisions: [], deletion: undefined, overruled: [] });
  expect(health.nodes).toEqual(["pi-a", "pi-c"]);
});
