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
