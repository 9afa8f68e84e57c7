import { describe, expect, it } from "vitest";
import type { VariableChange } from "../contract/index.ts";
import { appFile, textOf, variablesOf } from "../files/index.ts";
import { listVariables, variableRemarks, withVariables } from "./variables.ts";

const bundleOf = (files: Record<string, string>) => ({
  composeFiles: ["compose.yaml"],
  files: Object.entries({ "compose.yaml": "services: { a: { env_file: vars } }", ...files }).map(
    ([path, text]) => appFile(path, text),
  ),
});
const edit = (files: Record<string, string>, change: VariableChange): Record<string, string> =>
  Object.fromEntries(withVariables(bundleOf(files), [change]).map((file) => [file.path, textOf(file)]));

describe("changing one variable", () => {
  it.each([
    ["keeps comments and line ends", "# a\r\nA=1 # why\r\nAB=1\r\n", "# a\r\nA=2 # why\r\nAB=1\r\n"],
    ["replaces a value of several lines", 'A="x\ny"\nB=1', "A=2\nB=1"],
    ["ignores a name inside another value", 'B="x\nA=1"', 'B="x\nA=1"\nA=2\n'],
    ["replaces every definition", "A=0\nA=1\n", "A=2\nA=2\n"],
  ])("%s", (_title, vars, expected) => {
    expect(edit({ vars }, { name: "A", value: "2" })).toMatchObject({ vars: expected });
  });

  it.each(["$argon2id$v=19$&", `it's "so" # \\`, "x\nB=2", " ", ""])("stores exactly %j", (value) => {
    expect([...variablesOf(edit({ vars: "A=1" }, { name: "A", value })["vars"] ?? "")]).toEqual([
      ["A", value],
    ]);
  });

  it.each([
    [{ name: "A", value: "2" }, "A is in .env and vars"],
    [{ name: "B", value: null }, "has no variable B"],
    [{ name: "A", value: "2", file: "compose.yaml" }, "neither .env nor an env_file"],
  ])("refuses %j", (change, message) => {
    expect(() => edit({ ".env": "A=1", vars: "A=1" }, change)).toThrow(message);
  });
});

describe("the names of variables", () => {
  it("appear in the plan of a change, without their values", () => {
    expect(variableRemarks(bundleOf({ vars: "A=1\nB=1\nC=1" }), bundleOf({ vars: "B=2\nC=1\nD=1" }))).toEqual(
      ["Variables removed: A (vars).", "Variables added: D (vars).", "Variables changed: B (vars)."],
    );
  });

  it("leave out the last line of an unquoted key", () => {
    expect(listVariables(bundleOf({ vars: "KEY=abc\naHVudGVyMjIyMg==\n" }))).toMatchObject([{ name: "KEY" }]);
  });
});
