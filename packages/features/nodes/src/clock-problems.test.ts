import { expect, it } from "vitest";
import { clockProblems } from "./clock-problems.ts";

const nodes = { self: "id", nameOf: () => "shed" };

it.each([
  [{ isOverdue: false, behindByMs: 0 }, []],
  [{ isOverdue: true, behindByMs: 0 }, ["The time is not confirmed"]],
  [{ isOverdue: false, behindByMs: 600_000 }, ["The clock of shed is behind"]],
  [{ isOverdue: false, behindByMs: -600_000 }, ["The clock of shed is ahead"]],
])("reports the clock state %j as %j", (state, titles) => {
  expect(clockProblems(nodes, state).map(({ title }) => title)).toEqual(titles);
});

it("blames a wrong clock on the missing time server", () => {
  const [unconfirmed, wrong] = clockProblems(nodes, { isOverdue: true, behindByMs: 600_000 });
  expect(wrong?.causes).toEqual([unconfirmed?.key]);
});
