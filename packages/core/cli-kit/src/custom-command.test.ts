import { expect, it } from "vitest";
import { readArguments } from "./custom-command.ts";

it("distinguishes a switch whose name starts with no- from a negated switch", () => {
  const flags = { "no-wait": { help: "" }, force: { help: "" } };
  expect(readArguments(["--no-wait", "--no-force"], flags).values).toEqual({ "no-wait": true, force: false });
});
