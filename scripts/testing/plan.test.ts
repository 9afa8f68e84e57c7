import { describe, expect, it } from "vitest";
import { datedTests, gateTests, sampledTests, slowTests, smokeTests } from "../../test/test-lists.ts";
import { parseRequest, planJobs } from "./plan.ts";
import { describeTestFile, findTestFiles, isListed, isQuick } from "./test-files.ts";

const UNIT = "packages/lamp/src/lamp.test.ts";
const IN_GATE = "test/compatibility/data.test.ts";
const tests = [
  describeTestFile("unit", UNIT, ""),
  describeTestFile("integration", "short", ""),
  describeTestFile("integration", "long", ""),
  describeTestFile("integration", IN_GATE, 'import "../capabilities.ts"; skipWithout(capabilities.mounts)'),
  describeTestFile("integration", "test/integration/damaged-files.test.ts", ""),
  describeTestFile("simulation", "seeds/first", ""),
  describeTestFile("e2e", "on-machines", ""),
  describeTestFile("kubernetes", "pods", ""),
  describeTestFile("timed", "latency", ""),
];
const passedIn = (seconds: number) => [{ durationMs: seconds * 1000, result: "passed" as const }];
const history = {
  short: passedIn(1),
  "seeds/first": passedIn(2),
  long: passedIn(3),
  [IN_GATE]: passedIn(4),
  pods: passedIn(5),
};
const plan = (...args: string[]) => planJobs(parseRequest(args), tests, history);
const namesOf = (...args: string[]): string[] => plan(...args).map(({ name }) => name);

describe("npm test", () => {
  it("starts the longest quick tests first", () => {
    expect(namesOf("quick")).toEqual(["unit", "long", "seeds", "short"]);
  });

  it("runs a folder of the simulation as one job, which is as long as its files together", () => {
    const more = [...tests, describeTestFile("simulation", "seeds/second", "")];
    const jobs = planJobs(parseRequest(["quick"]), more, { ...history, "seeds/second": passedIn(2) });
    expect(jobs[1]).toMatchObject({ name: "seeds", args: ["seeds/first", "seeds/second"] });
  });

  it("starts the suite system with the timed tests, and guesses the duration of new files", () => {
    expect(plan("system").map(({ name, sharing }) => [name, sharing])).toEqual([
      ["latency", "timed"],
      ["on-machines", "any"],
      ["test/integration/damaged-files.test.ts", "any"],
      ["pods", "any"],
      [IN_GATE, "any"],
      [`${IN_GATE}, a year ahead`, "any"],
    ]);
  });

  it("runs only the listed system tests as the suite gate", () => {
    expect(namesOf("gate")).toEqual([IN_GATE]);
  });

  it("has no test list with an entry that matches nothing", () => {
    const paths = findTestFiles().map(({ path }) => path);
    const entries = [...datedTests, ...gateTests, ...sampledTests, ...slowTests, ...smokeTests];
    expect(entries.filter((entry) => !paths.some((path) => isListed([entry], path)))).toEqual([]);
  });

  it("never retries unit tests or the simulation", () => {
    const retried = plan("quick").filter(({ isRetried }) => isRetried);
    expect(retried.map(({ name }) => name)).toEqual(["long", "short"]);
  });

  it("runs each of this repository's test files in either the suite quick or the suite system", () => {
    const all = findTestFiles();
    const jobs = [["quick"], ["system"]].flatMap((args) => planJobs(parseRequest(args), all, {}));
    const slow = all.filter((test) => !isQuick(test)).map(({ path }) => path);
    const run = jobs
      .filter(({ yearAhead }) => !yearAhead)
      .flatMap(({ args, allCases }) => args.filter((path) => !allCases || slow.includes(path)));
    expect(run).toContain("scripts/testing/plan.test.ts");
    expect(run.toSorted()).toEqual(all.map(({ path }) => path).toSorted());
  });

  it.each([
    ["quick", undefined],
    ["system", true],
    ["promises", true],
  ])("runs a generated check in the suite %s with allCases=%s", (suite, allCases) => {
    const check = describeTestFile("integration", "test/integration/promises/limits.test.ts", "");
    expect(planJobs(parseRequest([suite]), [check], {}).map((job) => job.allCases)).toEqual([allCases]);
  });

  it("starts the generated checks with all their cases right after the timed tests", () => {
    const check = describeTestFile("integration", "test/integration/promises/limits.test.ts", "");
    const jobs = planJobs(parseRequest(["system"]), [...tests, check], history);
    expect(jobs.slice(0, 2)).toMatchObject([{ sharing: "timed" }, { allCases: true }]);
  });

  it("runs a whole project by its name", () => {
    expect(namesOf("integration")).toHaveLength(4);
    expect(plan("unit")).toMatchObject([
      { name: "unit", projects: ["unit"], args: [UNIT], sharing: "alone" },
    ]);
  });

  it("passes file filters and flags to a single vitest process", () => {
    expect(plan("e2e", "kernel.test.ts", "--bail=1")).toMatchObject([
      { projects: ["e2e"], args: ["kernel.test.ts", "--bail=1"] },
    ]);
    expect(plan("kernel.test.ts")[0]?.projects).toHaveLength(6);
  });

  it("keeps a run with flags within its suite", () => {
    expect(plan("quick", "--coverage")[0]?.args).toEqual([
      "--coverage",
      `--exclude=${IN_GATE}`,
      "--exclude=test/integration/damaged-files.test.ts",
    ]);
  });

  it("looks for affected tests in all suites, unless some are named", () => {
    expect(namesOf("--affected")).toHaveLength(tests.length);
    expect(namesOf("quick", "--affected")).toEqual(namesOf("quick"));
    expect(parseRequest(["--affected"]).changedSince).toBe("HEAD");
    expect(parseRequest(["--affected=main"]).changedSince).toBe("main");
  });

  it("adds only the static checks when --checks is given", () => {
    expect(parseRequest(["quick"]).hasChecks).toBe(false);
    expect(parseRequest(["quick", "--checks"]).hasChecks).toBe(true);
    expect(plan("quick", "--checks")).toEqual(plan("quick"));
  });

  it("refuses a revision that is not attached to --affected", () => {
    expect(() => parseRequest(["--affected", "main"])).toThrow(/--affected\[=REVISION\].*"main"/);
  });
});
