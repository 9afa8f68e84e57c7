// The repository's test files, and which command runs each.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { slowTests, smokeTests } from "../../test/test-lists.ts";
import { repositoryRoot } from "../processes.ts";

/** The files of each vitest project. */
export const projectPatterns = {
  unit: [
    "packages/**/src/**/*.test.ts",
    "{manual,peer,ui}/src/**/*.test.ts",
    "scripts/**/*.test.ts",
    "test/bench/**/*.test.ts",
    "test/nemesis/**/*.test.ts",
  ],
  simulation: ["test/simulation/**/*.test.ts"],
  integration: ["test/integration/**/*.test.ts", "test/compatibility/**/*.test.ts"],
  e2e: ["test/e2e/**/*.test.ts"],
  kubernetes: ["test/kubernetes/**/*.test.ts"],
  timed: ["test/timed/**/*.test.ts"],
} satisfies Record<string, string[]>;

export type Project = keyof typeof projectPatterns;
export const PROJECTS = Object.keys(projectPatterns) as readonly Project[];

export interface TestFile {
  /** Relative to the repository. */
  readonly path: string;
  readonly project: Project;
  /** The keys of `capabilities` that the file mentions. */
  readonly needs: readonly string[];
  /** The features and edges that its `// Features:` line names, by their folders. */
  readonly features: readonly string[];
}

/** Reads every test file of every project. */
export function findTestFiles(): TestFile[] {
  return PROJECTS.flatMap((project) =>
    globSync(projectPatterns[project], { cwd: repositoryRoot, exclude: ["**/node_modules"] })
      .toSorted()
      .map((path) => describeTestFile(project, path, readFileSync(join(repositoryRoot, path), "utf8"))),
  );
}

/** Derives what the scheduler has to know from a test's source, so that no list can go stale. */
export function describeTestFile(project: Project, path: string, source: string): TestFile {
  const importsCapabilities = /^import .*\/capabilities\.ts"/m.test(source);
  const needs = new Set(importsCapabilities ? source.match(/(?<=\bcapabilities\.)(?!ts\b)\w+/g) : []);
  const features = /^\/\/ Features: (.+)$/m.exec(source)?.[1]?.split(", ") ?? [];
  return { path, project, needs: [...needs], features };
}

/** Whether plain `npm test` runs the file. */
export function isSmoke(file: TestFile): boolean {
  return isQuick(file) && isListed(smokeTests, file.path);
}

/** Whether the file is in the suite `quick`, which the gate runs in full. `npm test -- system` runs all others. */
export function isQuick({ path, project, needs }: TestFile): boolean {
  const isQuickProject = project === "unit" || project === "simulation" || project === "integration";
  return isQuickProject && needs.length === 0 && !isListed(slowTests, path);
}

/** Whether the project's tests start the built product, rather than only importing its sources. */
export function usesBuild(project: Project): boolean {
  return project !== "unit" && project !== "simulation";
}

/** Whether a list of files and folders covers the path. */
export function isListed(list: readonly string[], path: string): boolean {
  return list.some((entry) => path.startsWith(entry));
}
