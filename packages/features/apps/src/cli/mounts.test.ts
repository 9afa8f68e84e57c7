import { expect, it } from "vitest";
import { parseChoice } from "./mounts.ts";

it.each([
  ["./library/=move,backup", ["./library", ["backup", "move"]]],
  ["/mnt/a=b=leave", ["/mnt/a=b", []]],
  ["db=all", ["db", ["backup", "rollback", "move"]]],
  ["db=default", ["db", null]],
])("reads --mount %s", (text, expected) => {
  expect(parseChoice(text)).toEqual(expected);
});

it.each(["db", "db=", "=leave", "db=copy", "db=backup,leave"])("refuses --mount %s", (text) => {
  expect(() => parseChoice(text)).toThrow("--mount must be");
});
