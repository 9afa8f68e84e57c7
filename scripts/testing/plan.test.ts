import { describe, expect, it } from "vitest";
import { parseRequest, planJobs } from "./plan.ts";
import { describeTestFile, findTestFiles } from "./test-files.ts";

const UNIT = "packages/lamp/src/lamp.test.ts";
const tests = [
  describeTestFile("unit", UNIT, ""),
  describeTestFile("integration", "small", ""),
  describeTestFile("integration", "large", "a longer source"),
  describeTestFile("integration", "as-root", 'import "../capabilities.ts"; skipWithout(capabilities.mounts)'),
  describeTestFile("integration", "test/integration/damaged-files.test.ts", ""),
  describeTestFile("simulation", "seeds", ""),
  describeTestFile("e2e", "on-machines", "capabilities.machines"),
  describeTestFile("e2e", "on-a-cluster", "capabilities.kubernetesMachines"),
  describeTestFile("kubernetes", "pods", ""),
  describeTestFile("timed", "first-start", ""),
];
const plan = (...args: string[]) => planJobs(parseRequest(args), tests);
const namesOf = (...args: string[]): string[] => plan(...args).map(({ name }) => name);

describe("npm test", () => {
  it("runs the quick tests by default, the longest first", () => {
    expect(namesOf()).toEqual(["unit", "seeds", "large", "small"]);
  });

  it("runs all other tests as the suite system, and clusters one at a time", () => {
    expect(plan("system").map(({ name, sharing }) => [name, sharing])).toEqual([
      ["first-start", "alone"],
      ["on-a-cluster", "cluster"],
      ["pods", "cluster"],
      ["on-machines", "any"],
      ["test/integration/damaged-files.test.ts", "any"],
      ["year-ahead", "any"],
      ["as-root", "any"],
    ]);
  });

  it("runs each of this repository's test files in exactly one of the two", () => {
    const all = findTestFiles();
    const jobs = [[], ["system"]].flatMap((args) => planJobs(parseRequest(args), all));
    const run = jobs.filter(({ yearAhead }) => !yearAhead).flatMap(({ args }) => args);
    expect(run).toContain("scripts/testing/plan.test.ts");
    expect(run.toSorted()).toEqual(all.map(({ path }) => path).toSorted());
  });

  it("runs a whole project by its name", () => {
    expect(namesOf("integration")).toHaveLength(4);
    expect(plan("unit")).toEqual([{ name: "unit", projects: ["unit"], args: [UNIT], sharing: "alone" }]);
  });

  it("passes file filters and flags to a single vitest process", () => {
    expect(plan("e2e", "kernel.test.ts", "--bail=1")).toMatchObject([
      { projects: ["e2e"], args: ["kernel.test.ts", "--bail=1"] },
    ]);
    expect(plan("kernel.test.ts")[0]?.projects).toHaveLength(6);
  });

  it("looks for affected tests in all suites, unless some are named", () => {
    expect(namesOf("--affected")).toHaveLength(tests.length);
    expect(namesOf("quick", "--affected")).toEqual(namesOf());
    expect(parseRequest(["--affected"]).changedSince).toBe("HEAD");
    expect(parseRequest(["--affected=main"]).changedSince).toBe("main");
  });

  it("refuses a revision that is not attached to --affected", () => {
    expect(() => parseRequest(["--affected", "main"])).toThrow(/--affected\[=REVISION\].*"main"/);
  });
});
