import { expect, it } from "vitest";
import { checkDebianUpdates } from "../contract/debian.ts";
import { debianCommands } from "./debian.ts";

const { options } = debianCommands.find(({ procedures }) => procedures.includes(checkDebianUpdates.name))!;
const problemsOf = (node: object) =>
  options.problems?.(
    { items: [{ name: "pi-a", isAlive: true, obstacle: null, problem: null, ...node }] },
    undefined,
  );

it("a check fails if a node is down", () => {
  expect(problemsOf({ isAlive: false })).toEqual(["pi-a is down, so it was not checked"]);
});

it("a check fails if it has failed on a node", () => {
  expect(problemsOf({ problem: { message: "No network", advice: "" } })).toEqual([
    "The check failed on pi-a",
  ]);
});

it("a check does not fail for a node that the mesh never updates", () => {
  expect(problemsOf({ isAlive: false, obstacle: "It has no root helper" })).toEqual([]);
});
