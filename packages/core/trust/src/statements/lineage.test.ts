import { expect, it } from "vitest";
import { editOf, hasSeen, type Lineage, nextLineage, plausibleLineage } from "./lineage.ts";

type Edit = { version: number; lineage?: Lineage };

function edit(replaced: Edit | undefined, writer: string, version = (replaced?.version ?? 0) + 1): Edit {
  return { version, lineage: nextLineage(replaced ? [replaced] : [], { version, writer }) };
}

const buildsOn = (one: Edit, other: Edit) => hasSeen(one, editOf(other));

function afterRuns(first: Edit, count: number): Edit {
  let last = first;
  for (let run = 0; run < count; run++) last = edit(last, `run-${run}`);
  return last;
}

it("knows an ancestor across the edits of 31 other runs", () => {
  const first = edit(undefined, "a");
  expect(buildsOn(afterRuns(first, 31), first)).toBe(true);
});

it("counts an ancestor as seen although it has forgotten its writer", () => {
  const first = edit(undefined, "a");
  expect(buildsOn(afterRuns(first, 32), first)).toBe(true);
});

it("does not grow with the edits of one run", () => {
  let last = edit(undefined, "a");
  for (let count = 0; count < 100_000; count++) last = edit(last, "a");
  expect(last.lineage).toEqual({ writer: "a", seen: { a: 100_001 }, floor: 0 });
});

it("finds a conflict between two edits of a record from an earlier release", () => {
  expect(buildsOn(edit({ version: 5 }, "a", 9), edit({ version: 5 }, "b"))).toBe(false);
});

it("finds no conflict with what an earlier release has replaced", () => {
  expect(buildsOn(edit({ version: 5 }, "b"), edit(undefined, "a", 5))).toBe(true);
});

it.each([
  { writer: "a", seen: { a: 1 }, floor: 99 },
  { writer: "a", seen: { a: 1, c: 99 }, floor: 0 },
])("rejects the unsigned lineage %j, which claims more than its version", (lineage) => {
  expect(plausibleLineage({ version: 1, lineage })).toBeUndefined();
});
