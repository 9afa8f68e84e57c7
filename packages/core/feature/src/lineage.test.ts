import { expect, it } from "vitest";
import * as z from "zod";
import { type Edit, hasSeen, lineageField, nextLineage } from "./lineage.ts";

function edit(replaced: Edit | undefined, writer: string, version = (replaced?.version ?? 0) + 1): Edit {
  return { version, lineage: nextLineage(replaced, writer, version) };
}

function afterRuns(first: Edit, count: number): Edit {
  let last = first;
  for (let run = 0; run < count; run++) last = edit(last, `run-${run}`);
  return last;
}

it("knows an ancestor across the edits of 31 other runs", () => {
  const first = edit(undefined, "a");
  expect(hasSeen(afterRuns(first, 31), first)).toBe(true);
});

it("counts an ancestor as seen although it has forgotten its writer", () => {
  const first = edit(undefined, "a");
  expect(hasSeen(afterRuns(first, 32), first)).toBe(true);
});

it("does not grow with the edits of one run", () => {
  let last = edit(undefined, "a");
  for (let count = 0; count < 100_000; count++) last = edit(last, "a");
  expect(last.lineage).toEqual({ writer: "a", seen: { a: 100_001 }, floor: 0 });
});

it("finds a conflict between two edits of a record from an earlier release", () => {
  expect(hasSeen(edit({ version: 5 }, "a", 9), edit({ version: 5 }, "b"))).toBe(false);
});

it("finds no conflict with what an earlier release has replaced", () => {
  expect(hasSeen(edit({ version: 5 }, "b"), edit(undefined, "a", 5))).toBe(true);
});

it("finds no conflict with a copy whose lineage an earlier release has dropped", () => {
  expect(hasSeen(edit(edit(undefined, "a"), "a"), { version: 1 })).toBe(true);
});

it.each([
  { writer: "a", seen: { a: 1 }, floor: 99 },
  { writer: "a", seen: { a: 1, c: 99 }, floor: 0 },
])("does not inherit the forged lineage %j", (lineage) => {
  const forged = { version: 1, lineage };
  expect(hasSeen(edit(forged, "b", 3), edit(forged, "c", 2))).toBe(false);
});

it("reads a record without its lineage if that is too large", () => {
  const seen = Object.fromEntries(Array.from({ length: 33 }, (_, run) => [`${run}`, 1]));
  expect(z.object(lineageField).parse({ lineage: { writer: "0", seen, floor: 0 } }).lineage).toBeUndefined();
});
