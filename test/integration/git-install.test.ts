import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** The real build needs the registry and takes minutes; cli.test.ts and client-package.test.ts check what it makes. */
const QUICK_BUILD = `import { mkdirSync, writeFileSync } from "node:fs";
mkdirSync("prebuilt/cli/dist", { recursive: true });
writeFileSync("prebuilt/cli/dist/pictl.mjs", \`console.log("built \${process.argv.slice(3).join(" ")}")\`);
`;

let folder: string;
let address: string;
const run = (cwd: string, program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { cwd, encoding: "utf8", stdio: "pipe" });

function npmInstall(cwd: string, ...args: readonly string[]): void {
  // The variables of the npm that runs the tests would configure this one.
  const env = { PATH: process.env["PATH"], HOME: folder };
  execFileSync("npm", ["install", ...args, "--offline", "--no-audit", "--no-fund"], {
    cwd,
    env,
    stdio: "pipe",
  });
}

beforeAll(() => {
  folder = cleanup.temporaryDirectory();
  const repository = join(folder, "repository");
  mkdirSync(join(repository, "scripts"), { recursive: true });
  for (const script of ["build-addons", "installed-command", "installed-pictl", "prepare-git-install"]) {
    copyFileSync(
      join(repositoryRoot, "scripts", `${script}.mjs`),
      join(repository, "scripts", `${script}.mjs`),
    );
  }
  copyFileSync(join(repositoryRoot, "pnpm-lock.yaml"), join(repository, "pnpm-lock.yaml"));
  writeFileSync(join(repository, "scripts", "bootstrap.mjs"), QUICK_BUILD);
  const manifest = JSON.parse(readFileSync(join(repositoryRoot, "package.json"), "utf8")) as object;
  writeFileSync(join(repository, "package.json"), JSON.stringify({ ...manifest, devDependencies: {} }));
  run(repository, "git", "init", "--quiet");
  run(repository, "git", "add", ".");
  run(
    repository,
    "git",
    "-c",
    "user.name=Test",
    "-c",
    "user.email=test@example.org",
    "commit",
    "-m",
    "Start",
  );
  address = `git+file://${repository}`;
});

it("a global installation from a git address outlives npm's clone", () => {
  npmInstall(folder, "--global", "--prefix", join(folder, "prefix"), address);
  expect(run(folder, join(folder, "prefix", "bin", "pictl"))).toBe("built cli\n");
});

it("an installation from a git address has the repository's lock file", () => {
  npmInstall(folder, "--global", "--prefix", join(folder, "locked"), address);
  const lockIn = (root: string) => readFileSync(join(root, "pnpm-lock.yaml"), "utf8");
  expect(lockIn(join(folder, "locked/lib/node_modules/pi-controller"))).toBe(lockIn(repositoryRoot));
});

it("an installation into a project builds the SDK too", () => {
  const project = join(folder, "project");
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  npmInstall(project, `@pi-controller/client@${address}`);
  expect(existsSync(join(project, "node_modules", "@pi-controller", "client", "package.json"))).toBe(true);
  expect(run(project, join(project, "node_modules", ".bin", "pictl"))).toBe("built cli client\n");
});
