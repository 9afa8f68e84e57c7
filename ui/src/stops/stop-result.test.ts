import { expect, it } from "vitest";
import { stopResult } from "./stop-result.ts";

const ANSWER = { summary: "The summary", mesh: [], nodes: [], unconfirmed: [], unprotected: [] };

it.each([
  [{}, "Outputs are stopped", "They stay in their safe state until the stop is cleared."],
  [{ unconfirmed: ["a"] }, "Not all nodes have confirmed the stop", "The summary"],
  [{ unconfirmed: ["a"], unsafe: ["b"] }, "Not all outputs are stopped", "The summary"],
])("the answer %j to a stop gets the heading %s", (answer, title, text) => {
  expect(stopResult({ ...ANSWER, ...answer })).toEqual({ title, text });
});
