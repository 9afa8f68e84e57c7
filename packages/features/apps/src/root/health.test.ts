import { describe, expect, it } from "vitest";
import { judgeApp, type Observation } from "./health.ts";

const steady: Observation = {
  service: "db",
  state: "running",
  health: "none",
  exitCode: null,
  isOutOfMemory: false,
  restartsOnFailure: false,
  newRestarts: 0,
  steadyMs: 10_000,
};

describe("an app that was started", () => {
  it.each<[string, string, Partial<Observation>]>([
    ["ready", "has run long enough", {}],
    ["ready", "passes its health check", { health: "healthy", steadyMs: 0 }],
    ["ready", "has finished", { state: "exited", exitCode: 0 }],
    ["waiting", "has only just started", { steadyMs: 9_999 }],
    ["waiting", "has crashed once", { state: "restarting", exitCode: 1, newRestarts: 1 }],
    ["failed", "keeps crashing", { state: "restarting", exitCode: 1, newRestarts: 5 }],
    ["failed", "has crashed for good", { state: "exited", exitCode: 1 }],
    ["failed", "fails its health check", { health: "unhealthy" }],
  ])("is %s if a service %s", (state, _case, changes) => {
    expect(judgeApp([steady, { ...steady, ...changes }], 10_000).state).toBe(state);
  });
});
