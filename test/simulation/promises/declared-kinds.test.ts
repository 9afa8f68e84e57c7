// What every declared kind must have.
// Features: all
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { contracts } from "@pi-controller/catalog/contracts";
import { manifests } from "@pi-controller/catalog/manifests";
import { definitionsOf, kindsOf } from "@pi-controller/client/definitions";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { accessModelOf } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { sections } from "../../../packages/cli/src/home/sections.ts";
import { commandNamed } from "../../../packages/cli/src/tree/tree.ts";
import { repositoryRoot } from "../../../scripts/processes.ts";

const declared = Object.values<object>(contracts).flatMap((contract) =>
  kindsOf({ contract }).map((kind) => ({
    kind,
    contract,
    exportedAs: Object.entries(contract).find(([, value]) => value === kind)?.[0] ?? "",
  })),
);

/** The first group of each match in the packages' files. */
function namesIn(files: string, pattern: RegExp): string[] {
  return globSync(`packages/features/*/src/**/${files}`, { cwd: repositoryRoot }).flatMap((path) =>
    Array.from(readFileSync(join(repositoryRoot, path), "utf8").matchAll(pattern), ([, name = ""]) => name),
  );
}

const declarations = namesIn(
  "!(*.test|*.fixture|*.example).ts",
  /const (\w+) = (?:plainKind\(\s*)?defineResource\(/g,
);

it("finds every declaration in a contract", () => {
  // Users change these only through their features' own procedures, such as `devices.rename`.
  const internal = [
    "appInvitations",
    "chosenSuccessors",
    "composeApps",
    "deploymentRecords",
    "deviceChanges",
    "deviceNames",
    "reportRevocations",
  ];
  expect([...declared.map(({ exportedAs }) => exportedAs), ...internal].toSorted()).toEqual(
    declarations.toSorted(),
  );
});

it("runs describeKind on every kind", () => {
  const tested = namesIn("*.test.ts", /describeKind(?:<.*>)?\(\s*(\w+),/g);
  // The package `kinds` runs it on all of its own.
  const untested = declarations.filter((name) => !tested.includes(name) && !(name in contracts.kinds));
  // It is no whole device, and runs describeResourceContract for each of its parts.
  expect(untested).toEqual(["deviceChanges"]);
});

it.each(["history", "undo"] as const)("offers the %s of every kind", (verb) => {
  const offered = definitionsOf(contracts).map(({ name }) => name);
  const lacking = declared.filter(
    ({ kind }) => !offered.includes(kind.procedures[verb]?.name ?? `${kind.kind}.${verb}`),
  );
  expect(lacking.map(({ kind }) => kind.kind)).toEqual([]);
});

it("demands only rights that a manifest declares", () => {
  const { resources } = accessModelOf(Object.values(manifests));
  const unknown = declared
    .flatMap(({ kind }) => [kind.procedures, fileProcedures(kind)])
    .flatMap((procedures) => Object.values<ProcedureDefinition>(procedures))
    .filter(({ right }) => right !== "authenticated" && !resources.includes(right.resource));
  expect(unknown.map(({ name }) => name)).toEqual([]);
});

it("lets a file save every kind that does not name the command which makes it", () => {
  const onlyListed = declared.filter(({ kind }) => fileProcedures(kind).save === undefined);
  const unexplained = onlyListed.filter(({ kind }) => kind.file?.madeBy === undefined);
  // Their sections are written by hand.
  expect(unexplained.map(({ kind }) => kind.kind).toSorted()).toEqual(["jobs", "node-templates", "rules"]);
});

it("names only commands that exist", () => {
  const named = declared.flatMap(({ kind }) => kind.file?.madeBy ?? []);
  expect(named.filter((line) => commandNamed(line.replaceAll(/^pictl | FILE$/g, "")) === undefined)).toEqual(
    [],
  );
});

it("gives no two sections of the home file one key", () => {
  const keys = sections.map(({ key }) => key);
  expect(keys).toEqual([...new Set(keys)]);
});
