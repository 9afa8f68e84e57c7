// Every YAML example in the manual that switches an output needs a scenario in `examples/`.
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, it } from "vitest";
import yaml from "yaml";
import { repositoryRoot } from "../../../scripts/processes.ts";
import { type Example, examplesOfManual } from "../../support/examples.ts";
import { findExample, isYaml } from "./examples/find-example.ts";
import { runElsewhere, scenarios } from "./examples/index.ts";

const SWITCHING_KEYS: readonly string[] = ["set", "keep", "block", "thermostat", "dutyCycle"];
const SWITCHING_VALUES: Readonly<Record<string, readonly unknown[]>> = {
  kind: ["switch", "dimmer", "servo", "cover", "thermostat", "sequence"],
  type: ["set"],
  mode: ["output"],
};

/** Whether parsed YAML defines an output, or sets one. */
function switchesOutput(node: unknown): boolean {
  if (typeof node !== "object" || node === null) return false;
  return Object.entries(node).some(
    ([key, value]) =>
      SWITCHING_KEYS.includes(key) ||
      SWITCHING_VALUES[key]?.includes(value) === true ||
      switchesOutput(value),
  );
}

const placeOf = ({ file, line }: Example): string => `${file}:${line}`;
const switching = examplesOfManual()
  .filter(isYaml)
  .filter(({ text }) => yaml.parseAllDocuments(text).some((document) => switchesOutput(document.toJS())))
  .map(placeOf);
const inLongerTests = runElsewhere.map(([page, contains]) =>
  placeOf(findExample({ page: `docs/${page}.md`, contains })),
);

it("has a scenario for each example that switches an output", () => {
  const withClaims = scenarios.filter(({ claims }) => Object.keys(claims).length > 0);
  const covered = [...withClaims.map(findExample).map(placeOf), ...inLongerTests];
  expect(switching.filter((place) => !covered.includes(place))).toEqual([]);
});

it("recognises the examples that are known to switch an output", () => {
  expect(switching).toEqual(expect.arrayContaining(inLongerTests));
});

it.each(runElsewhere)("%s, with %s, is loaded by %s", (page, _contains, test) => {
  const loading = new RegExp(`(apply\\(|recipe: )"${basename(page)}"|"docs/${page}\\.md"`);
  expect(readFileSync(join(repositoryRoot, "test", test), "utf8")).toMatch(loading);
});
