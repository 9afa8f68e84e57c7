import type { MergedPage } from "@pi-controller/logs/merge";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { type AnyEntry, loadingView, MAX_LINES, omissionTexts, withPage } from "./log-view.ts";

const node = { id: "a", name: "kitchen" };

function page(timesMs: readonly number[], skipped = 0): MergedPage<AnyEntry> {
  const items = timesMs.map(
    (ms): AnyEntry => ({
      time: new Date(ms).toISOString(),
      level: "info",
      component: null,
      message: `${ms}`,
      fields: {},
    }),
  );
  return {
    entries: items.map((entry) => ({ node, entry })),
    answers: [{ node, page: { items, cursor: "1", skipped, isIncomplete: false } }],
  };
}

it("sorts late entries into place, and keeps only the newest", () => {
  const first = withPage(loadingView, page(Array.from({ length: MAX_LINES }, (_, index) => 2 * index)));
  const { lines } = withPage(first, page([3]));
  expect(lines.slice(0, 3).map(({ entry }) => entry.message)).toEqual(["2", "3", "4"]);
  expect(new Set(lines.map(({ key }) => key)).size).toBe(MAX_LINES);
});

it("adds up lost lines, and shows a node's error for as long as it lasts", () => {
  const error = new MeshError("UNAVAILABLE", "It is off");
  const failed = withPage(withPage(loadingView, page([1], 5)), { entries: [], answers: [{ node, error }] });
  expect(failed.problems).toEqual([{ name: "kitchen", message: "It is off" }]);
  const back = withPage(failed, page([2], 7));
  expect([back.problems, omissionTexts(back)]).toEqual([[], ["12 lines from kitchen were skipped"]]);
});
