import { expect, it } from "vitest";
import { comparison } from "./conflicts.ts";

it("says who made each edit of a conflict, and when", () => {
  const changedAt = new Date(0).toISOString();
  const text = comparison({
    id: "3f9a",
    kind: "pin-quota",
    lost: "Quota of 7",
    current: "Quota of 3",
    differences: [],
    versions: {
      lost: { content: {}, changedBy: "ada", changedAt },
      current: { content: {}, changedBy: "", changedAt },
    },
    needsPassword: false,
    remedy: null,
  });
  expect(text.trim().split("\n")).toEqual([
    `Lost:      Quota of 7, by ada, at ${changedAt}`,
    `In effect: Quota of 3, at ${changedAt}`,
  ]);
});
