import { expect, it } from "vitest";
import { setNote } from "./index.ts";

it.each([
  ['{"days": [1, 3', true],
  ["[1, 3", true],
  ["[1, 3]", false],
  ["eco", false],
])("warns that the string %s looks like malformed JSON: %s", (value, isBroken) => {
  const note = setNote({ changedBy: "admin", name: "days", revision: 1, type: "string", value });
  expect(note.includes("not valid JSON")).toBe(isBroken);
});
