import type { ProcedureDefinition } from "@pi-controller/procedures";
import { expect, it } from "vitest";
import { describeCredentialChange } from "./credential-changes.ts";

const rotation = {
  announcement: "began to replace a cluster's tokens",
  changes: "configuration",
} as ProcedureDefinition;

it("announces the replacement of a cluster's tokens", () => {
  expect(describeCredentialChange(rotation, { id: "home" })).toBe("began to replace a cluster's tokens");
});

it("does not announce a mere plan to replace a cluster's tokens", () => {
  expect(describeCredentialChange(rotation, { id: "home", dryRun: true })).toBeUndefined();
});

it.each([
  [{ announcement: "made a key" }, "made a key"],
  [{}, "ran “Make a key”"],
  [{ announcement: null }, undefined],
])("announces a change of credentials that declares %j as %j, whatever its input", (declared, expected) => {
  const definition = { changes: "credentials", summary: "Make a key", ...declared } as ProcedureDefinition;
  expect(describeCredentialChange(definition, { dryRun: true })).toBe(expected);
});

it.each([null, undefined, { dryRun: false }])("does not take the input %j for a mere plan", (input) => {
  expect(describeCredentialChange(rotation, input)).toBeDefined();
});
