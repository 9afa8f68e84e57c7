// Checks the suites against the real repository.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import kernelConfig from "../../test/kernel/vitest.config.ts";
import { gateTests } from "../../test/test-lists.ts";
import { checkoutFiles } from "../mutation/targets.ts";
import { repositoryRoot } from "../processes.ts";
import { readWorkspace } from "../workspace/packages.ts";
import { parseRequest, planJobs, type Request } from "./plan.ts";
import { findTestFiles, isListed, isQuick } from "./test-files.ts";

const tests = findTestFiles();
const read = (path: string): string => readFileSync(join(repositoryRoot, path), "utf8");
const filesOf = (request: Request): string[] => planJobs(request, tests, {}).flatMap(({ args }) => args);
const smoke = filesOf(parseRequest([]));

it("every test file in the repository is in a suite", () => {
  // System tests run these inside the test kernel.
  const inKernel = globSync(kernelConfig.test?.include ?? [], { cwd: repositoryRoot });
  const inSuites = new Set([...filesOf(parseRequest(["quick", "system"])), ...inKernel]);
  expect(new Set(checkoutFiles().filter((path) => /\.(test|spec)\.\w+$/.test(path)))).toEqual(inSuites);
});

describe("plain npm test", () => {
  it("is the suite smoke", () => {
    expect(smoke).toEqual(filesOf(parseRequest(["smoke"])));
  });

  it("runs tests of every package but the generated catalog", () => {
    const untested = readWorkspace(repositoryRoot)
      .map(({ directory }) => directory)
      .filter((directory) => !smoke.some((path) => path.startsWith(`${directory}/`)));
    expect(untested, "Add new packages to smokeTests in test/test-lists.ts").toEqual(["packages/catalog"]);
  });

  it("runs a test that imports the catalog", () => {
    expect(smoke.filter((path) => read(path).includes('from "@pi-controller/catalog'))).not.toEqual([]);
  });

  it("runs a simulation and the real mesh of three", () => {
    expect(smoke).toContain("test/simulation/run.test.ts");
    expect(smoke).toContain("test/integration/mesh.test.ts");
  });
});

describe("the gate", () => {
  const steps = read(".ci/run").matchAll(/^ +step "npm test.*" npm test -- (.+?) \|/gm);
  const requests = [...steps].map(([, args = ""]) => parseRequest(args.split(" ")));

  it("runs every quick test and every listed system test exactly once", () => {
    const wanted = tests.filter((test) => isQuick(test) || isListed(gateTests, test.path));
    expect(requests.flatMap(filesOf).toSorted()).toEqual(wanted.map(({ path }) => path).toSorted());
  });

  it("runs the static checks exactly once", () => {
    expect(requests.filter(({ hasChecks }) => hasChecks)).toHaveLength(1);
  });
});
