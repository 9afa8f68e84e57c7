import type { OperationStepView } from "@pi-controller/operations/contract";
import { describe, expect, it } from "vitest";
import { isWorthShowing, progressOfNodes } from "./progress.ts";

function step(id: string, node: string, state: OperationStepView["state"]): OperationStepView {
  return {
    id,
    node,
    nodeName: `name of ${node}`,
    title: id,
    after: [],
    state,
    progress: null,
    message: null,
    problem: null,
    startedAt: null,
    endedAt: null,
  };
}

describe("the progress of nodes", () => {
  it("counts each node's own steps and names the one that runs", () => {
    const steps = [
      step("prepare.a", "a", "done"),
      step("prepare.b", "b", "running"),
      step("install.a", "a", "running"),
      step("install.b", "b", "waiting"),
    ];
    expect(progressOfNodes({ steps })).toEqual([
      { node: "a", name: "name of a", done: 1, total: 2, current: steps[2], isUndone: false },
      { node: "b", name: "name of b", done: 0, total: 2, current: steps[1], isUndone: false },
    ]);
  });

  it("distinguishes a rolled-back node from a finished one", () => {
    const steps = [step("copy", "a", "done"), step("install", "a", "undone"), step("other", "b", "done")];
    expect(progressOfNodes({ steps }).map(({ isUndone }) => isUndone)).toEqual([true, false]);
  });

  it("shows a failure in preference to running steps, and nothing once all are done", () => {
    const steps = [step("one", "a", "running"), step("two", "a", "failed"), step("three", "b", "done")];
    expect(progressOfNodes({ steps }).map(({ current }) => current?.id ?? null)).toEqual(["two", null]);
  });
});

it("shows running and recent operations, and failed ones for longer", () => {
  expect(isWorthShowing({ state: "running" }, null)).toBe(true);
  expect(isWorthShowing({ state: "done" }, 20_000)).toBe(true);
  expect(isWorthShowing({ state: "done" }, 120_000)).toBe(false);
  expect(isWorthShowing({ state: "failed" }, 120_000)).toBe(true);
  expect(isWorthShowing({ state: "cancelled" }, 7_200_000)).toBe(false);
});

it("hides a success, but no failure, while the subject is unhealthy", () => {
  expect(isWorthShowing({ state: "done" }, 1_000, true)).toBe(false);
  expect(isWorthShowing({ state: "failed" }, 1_000, true)).toBe(true);
  expect(isWorthShowing({ state: "running" }, null, true)).toBe(true);
});
