import { expect, it } from "vitest";
import { readyText } from "./texts.ts";

it.each([
  ["Degraded", "2/3"],
  ["Unknown", "?/3"],
] as const)("shows the ready replicas of a cluster that is %s as %s", (state, text) => {
  expect(readyText([{ ready: 2, desired: 3 }], [{ state }])).toBe(text);
});
