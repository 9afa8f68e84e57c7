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

/**
 * A test is affected if it depends on a changed file, or if it starts a build of the product that contains one.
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
  const changesBundle = shipped.some((path) => BUNDLED.test(path));
  const changesPackage = shipped.some((path) => PACKAGED.test(path));
  return tests.filter(
    ({ path, project }) =>
      dependents.has(path) ||
      (usesBuild(project) && (changesBundle || (changesPackage && project !== "integration"))),
  );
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
