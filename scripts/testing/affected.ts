// Selects the tests that a change can affect.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../processes.ts";
import { dependentsOf, type Repository } from "./dependencies.ts";
import { type TestFile, usesBuild } from "./test-files.ts";

const CONFIGURATION = /(^|\/)(package\.json|tsconfig[\w.]*\.json)$|^pnpm-[\w.]+$/;
/** What goes into the bundle, or builds it. */
const BUNDLED = /^(packages|peer|ui|scripts)\//;
/** What the Debian package and the images add to the bundle. */
const PACKAGED = /^(packaging|firmware-notes)\//;
const NOT_SHIPPED = /\.(test|fixture)\.tsx?$|\/testing\/|\.md$/;
/** Parts that the rest of the product runs without. Every request passes the HTTP edge, so it is not one of them. */
const FEATURE = /^packages\/(?:features|edges)\/(?!http\/)([^/]+)\//;
const UI = /^ui\//;

/**
 * A test is affected if it depends on a changed file. A test that starts the built product is also affected by a change to a
 * feature that it names, to the web UI if it opens a browser, and to anything that all features run on.
 *
 * @param changed paths relative to the repository
 */
export function affectedTests(
  tests: readonly TestFile[],
  changed: readonly string[],
  repository: Repository,
): TestFile[] {
  const testPaths = tests.map(({ path }) => path);
  const dependents = dependentsOf(changed, repository, testPaths);
  if (dependents.has("vitest.config.ts") || changed.some((path) => CONFIGURATION.test(path)))
    return [...tests];
  const shipped = changed.filter((path) => !NOT_SHIPPED.test(path));
  // The SDK imports every feature's contract, and build scripts read all sources, so those links would select every test.
  const otherChanges = changed.filter((path) => !shipped.includes(path) || !BUNDLED.test(path));
  const otherDependents = dependentsOf(otherChanges, repository, testPaths);
  return tests.filter((test) =>
    usesBuild(test.project)
      ? otherDependents.has(test.path) || shipped.some((path) => exercises(test, path))
      : dependents.has(test.path),
  );
}

/** Whether a test of the built product runs a file that ships with it. */
function exercises({ project, features, needs }: TestFile, path: string): boolean {
  const [, feature] = FEATURE.exec(path) ?? [];
  if (feature !== undefined) return features.includes(feature) || features.includes("all");
  if (UI.test(path)) return needs.includes("browser") || features.includes("ui");
  return BUNDLED.test(path) || (PACKAGED.test(path) && project !== "integration");
}

/**
 * Compares the working tree, untracked files included, with the last commit that it shares with `revision`.
 *
 * @throws Error if git does not know the revision
 */
export function changesSince(
  revision: string,
  root: string = repositoryRoot,
): { changed: string[]; repository: Repository } {
  const git = (command: string, ...args: readonly string[]): string[] =>
    execFileSync("git", [command, "-z", ...args], { cwd: root, encoding: "utf8", stdio: "pipe" })
      .split("\0")
      .filter(Boolean);
  const changed = [
    ...git("diff", "--name-only", "--no-renames", "--merge-base", "--end-of-options", revision, "--"),
    ...git("ls-files", "--others", "--exclude-standard"),
  ];
  const read = (path: string): string =>
    existsSync(join(root, path)) ? readFileSync(join(root, path), "utf8") : "";
  return { changed, repository: { paths: [...new Set([...git("ls-files"), ...changed])], read } };
}
