import { describe, expect, it } from "vitest";
import type { Revision } from "./resource.ts";
import { differencesOf, merged, undoTarget } from "./versions.ts";

/** The revisions `r1`, `r2` and so on, newest first. */
function historyOf(...values: (string | null)[]): Revision[] {
  const revisions = values.map(
    (value, index): Revision => ({
      revision: index + 1,
      revisionId: `r${index + 1}`,
      changedAt: "2026-11-21T05:00:00Z",
      changedBy: "ann",
      state: index === values.length - 1 ? "current" : "replaced",
      spec: value === null ? null : { value },
    }),
  );
  return revisions.toReversed();
}

describe("Undo", () => {
  it.each([
    ["goes to the previous revision", ["a", "b", "c"], {}, "r2"],
    ["goes further back after an undo", ["a", "b", "c", "b"], { r4: "r2" }, "r1"],
    ["reverts an edit that happens to repeat an earlier value", ["a", "b", "a"], {}, "r2"],
    [
      "follows an undo that went back to an undo",
      ["a", "b", "c", "b", "d", "b"],
      { r4: "r2", r6: "r4" },
      "r1",
    ],
    ["skips a revision that changed nothing", ["a", "b", "b"], {}, "r1"],
    ["brings back a deleted resource", ["a", null], {}, "r1"],
    ["stops at the first revision", ["a", "b", "a"], { r3: "r1" }, undefined],
  ])("%s", (_claim, values, undone, expected) => {
    expect(undoTarget(historyOf(...values), new Map(Object.entries(undone)))?.revisionId).toBe(expected);
  });
});

it("merges another user's edit into the fields that the user has not changed", () => {
  const base = { title: "old", rights: ["get", "set"], room: "hall" };
  const mine = { title: "mine", rights: ["get", "set"], room: "attic" };
  const theirs = { title: "old", rights: ["get"], room: "cellar" };
  expect(merged(base, mine, theirs)).toEqual({ title: "mine", rights: ["get"], room: "attic" });
});

describe("a difference", () => {
  const names = new Map([["12D3KooW", "Kitchen"]]);
  const compare = (before: Record<string, unknown>, after: Record<string, unknown>) =>
    differencesOf({ noun: "role", before, after }, names);

  it("names fields by their labels, and nodes by their names", () => {
    const overrides = [{ node: "12D3KooW", value: true }];
    expect(compare({ name: "a" }, { name: "a", displayName: "A", overrides })).toEqual([
      { label: "Display name", before: [], after: ["A"] },
      { label: "Overrides", before: [], after: ["Node: Kitchen, Value: true"] },
    ]);
  });

  it("puts the rules of a role into words", () => {
    const rules = [{ verbs: ["get", "list"], resources: ["nodes"] }];
    expect(compare({ rules }, { rules: [] })).toEqual([
      { label: "Rights", before: ["get and list nodes"], after: [] },
    ]);
  });

  it("shows only the changed lines of a long text", () => {
    const same = "1\n2\n3\n4\n5\n6\n7\n8\n";
    expect(compare({ source: `${same}old` }, { source: `${same}new` })).toMatchObject([
      { before: ["…", "old"], after: ["…", "new"] },
    ]);
  });

  it("says that a secret was replaced, without its digest", () => {
    expect(compare({ keyHash: "aa" }, { keyHash: "bb" })).toMatchObject([
      { before: ["set"], after: ["replaced"] },
    ]);
  });
});
