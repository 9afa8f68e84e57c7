import { describe, expect, it } from "vitest";
import type { StepOutcome } from "../records.ts";
import { nextMoves, type OperationFacts } from "./decisions.ts";

const step = (id: string, after: readonly string[]) => {
  const [action = "", node = ""] = id.split(".");
  return { id, action, node, after, input: {}, title: id };
};
const FETCHES = ["a", "b", "c", "d"].map((node) => `fetch.${node}`);
/** `a` goes first, then `b` and `c` together, and then `d`. */
const steps = [
  step("download.a", []),
  ...FETCHES.map((id) => step(id, ["download.a"])),
  step("install.a", FETCHES),
  step("install.b", ["install.a"]),
  step("install.c", ["install.a"]),
  step("install.d", ["install.b", "install.c"]),
];

/** @param states of the steps that differ from a mesh in which every node has fetched */
function moves(
  states: Record<string, StepOutcome["state"] | undefined>,
  given: Partial<OperationFacts> = {},
) {
  const all = {
    ...Object.fromEntries(["download.a", ...FETCHES].map((id) => [id, "done" as const])),
    ...states,
  };
  const outcomes = Object.entries(all).flatMap(([id, state]) => {
    const problem = state === "failed" ? { message: "It broke", advice: null } : null;
    return state === undefined ? [] : [[id, { state, problem }] as const];
  });
  return nextMoves({
    steps,
    onFailure: "keep",
    tolerance: { nodes: 1, trial: "install" },
    outcomes: new Map(outcomes),
    isCancelled: false,
    problem: null,
    abandoned: new Set(),
    leftOut: new Set(),
    isIrreversible: () => false,
    ...given,
  });
}

describe("an operation that tolerates one failed node", () => {
  it("runs a whole batch once the first node has succeeded", () => {
    expect(moves({ "install.a": "done" }).steps).toEqual(["install.b", "install.c"]);
  });

  it("stops if the first node fails", () => {
    expect(moves({ "install.a": "failed" })).toMatchObject({ steps: [], end: "failed" });
  });

  it("lets another node go alone if the first one drops out before its turn", () => {
    expect(moves({ "fetch.a": "failed" })).toMatchObject({ steps: ["install.b"], problem: null });
  });

  it("goes on after one failure", () => {
    expect(moves({ "install.a": "done", "install.b": "failed", "install.c": "done" })).toMatchObject({
      steps: ["install.d"],
      problem: null,
    });
  });

  it("still ends as failed, and names the step", () => {
    const ended = {
      "install.a": "done",
      "install.b": "failed",
      "install.c": "done",
      "install.d": "done",
    } as const;
    expect(moves(ended)).toMatchObject({
      end: "failed",
      problem: { message: "“install.b” failed. It broke" },
    });
  });

  it("counts failures across batches, and starts nothing after the second", () => {
    expect(moves({ "install.a": "done", "fetch.b": "failed", "install.c": "failed" })).toMatchObject({
      steps: [],
      end: "failed",
      problem: { message: "“fetch.b” and 1 more failed. It broke" },
    });
  });

  it("counts a node that did not come back from its installation", () => {
    const states = { "install.a": "done", "install.b": "running", "install.c": "failed" } as const;
    const lost = new Set(["install.b"]);
    expect(moves(states, { leftOut: lost, abandoned: lost })).toMatchObject({ steps: [], end: "failed" });
  });

  it("does not count a node that was off before its turn", () => {
    const states = { "install.a": "done", "install.c": "failed" } as const;
    expect(moves(states, { leftOut: new Set(["install.b"]) }).steps).toEqual(["install.d"]);
  });

  it("stops if a step fails that one node does for all", () => {
    const notFetched = Object.fromEntries(FETCHES.map((id) => [id, undefined]));
    expect(moves({ ...notFetched, "download.a": "failed" })).toMatchObject({ steps: [], end: "failed" });
  });
});

it("does not let the steps after a skipped one jump the queue", () => {
  const given = { tolerance: undefined, leftOut: new Set(["install.b", "install.c"]) };
  expect(moves({ "install.a": "running" }, given).steps).toEqual(["install.a"]);
});
