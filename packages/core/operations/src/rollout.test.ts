import { expect, it } from "vitest";
import { batchesOf, concurrently, inBatches } from "./rollout.ts";

const step = (id: string) => ({ id, node: "pi", action: "example", input: {}, title: id });

it("puts the first node into a batch of its own, and fills the later batches", () => {
  const batches = batchesOf(["a", "b", "c", "d", "e", "f"], { batchSize: 2, isAlone: () => false });
  expect(batches.map((batch) => batch.join(""))).toEqual(["a", "bc", "de", "f"]);
});

it("lets no node share a batch with one that has to be alone", () => {
  const batches = batchesOf(["a", "b", "C", "d", "e"], { batchSize: 5, isAlone: (node) => node === "C" });
  expect(batches.map((batch) => batch.join(""))).toEqual(["a", "b", "C", "de"]);
});

it("starts a batch after the last step of every node in the batch before", () => {
  const steps = inBatches([
    concurrently([step("fetch a"), step("fetch b")]),
    [[step("install a"), step("restart a")], [step("install b")]],
    [[step("finish")]],
  ]);
  expect(Object.fromEntries(steps.map(({ after, id }) => [id, after]))).toEqual({
    "fetch a": [],
    "fetch b": [],
    "install a": ["fetch a", "fetch b"],
    "restart a": ["install a"],
    "install b": ["fetch a", "fetch b"],
    finish: ["restart a", "install b"],
  });
});
