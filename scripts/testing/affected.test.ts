import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { findProgram } from "../../test/support/find-program.ts";
import { repositoryRoot } from "../processes.ts";
import { affectedTests, changesSince } from "./affected.ts";
import { describeTestFile, findTestFiles } from "./test-files.ts";

const LAMP = "packages/lamp/src/lamp.test.ts";
const ROOM = "packages/room/src/room.test.ts";
const PEERS = "test/integration/peers.test.ts";
const MANUAL = "test/integration/manual.test.ts";
const INSTALL = "test/e2e/install.test.ts";

const files: Readonly<Record<string, string>> = {
  "pnpm-lock.yaml": "",
  "vitest.config.ts": 'setupFiles: ["test/support/setup.ts"], root: repositoryRoot, include: "**/*.test.ts"',
  "test/support/setup.ts": "",
  "guide/start.md": "",
  "packaging/lamp.service": "",
  "packages/lamp/package.json": JSON.stringify({ name: "@acme/lamp", exports: { ".": "./src/index.ts" } }),
  "packages/lamp/src/index.ts": 'export * from "./lamp.ts";',
  "packages/lamp/src/lamp.ts": 'import type {\n  Shade,\n} from "./shade.ts";\nimport "./index.ts";',
  "packages/lamp/src/shade.ts": "",
  "packages/lamp/src/lamp.fixture.ts": "",
  [LAMP]: 'import "./lamp.ts";\nimport "./lamp.fixture.ts";\nconst word = "guide";',
  "packages/room/src/room.ts": 'await import("@acme/lamp");',
  [ROOM]: 'import "./room.ts";',
  "test/support/child.ts": 'import "./greeting.ts";',
  "test/support/greeting.ts": "",
  "test/integration/recorded/session.json": "",
  [PEERS]: 'fork(new URL("../support/child.ts", import.meta.url));\njoin(import.meta.dirname, "recorded");',
  [MANUAL]: 'globSync("guide/*.md", { cwd: repositoryRoot });',
  [INSTALL]: 'new URL("../..", import.meta.url);\nglobSync("**/*", { cwd: unpacked });',
  "test/bench/speed.ts": "",
};
const tests = [
  describeTestFile("unit", LAMP, ""),
  describeTestFile("unit", ROOM, ""),
  describeTestFile("integration", PEERS, ""),
  describeTestFile("integration", MANUAL, ""),
  describeTestFile("e2e", INSTALL, ""),
];
const STARTS_PRODUCT = [PEERS, MANUAL, INSTALL];

describe("affectedTests", () => {
  it.each([
    ["a test", LAMP, [LAMP]],
    ["a fixture", "packages/lamp/src/lamp.fixture.ts", [LAMP]],
    ["a module that another package imports", "packages/lamp/src/lamp.ts", [LAMP, ROOM, ...STARTS_PRODUCT]],
    ["a module that no other package imports", "packages/room/src/room.ts", [ROOM, ...STARTS_PRODUCT]],
    ["a module of which only types are imported", "packages/lamp/src/shade.ts", STARTS_PRODUCT],
    ["an import of a program that a test starts", "test/support/greeting.ts", [PEERS]],
    ["a file in a folder that a test reads", "test/integration/recorded/session.json", [PEERS]],
    ["a page that a test finds by a glob", "guide/start.md", [MANUAL]],
    ["a file of the Debian package", "packaging/lamp.service", [INSTALL]],
    ["a setup file of vitest", "test/support/setup.ts", [LAMP, ROOM, ...STARTS_PRODUCT]],
    ["the lock file", "pnpm-lock.yaml", [LAMP, ROOM, ...STARTS_PRODUCT]],
    ["a package's manifest", "packages/lamp/package.json", [LAMP, ROOM, ...STARTS_PRODUCT]],
    ["a file that no test uses", "test/bench/speed.ts", []],
  ])("follows a change to %s", (_what, changed, expected) => {
    const repository = { paths: Object.keys(files), read: (path: string) => files[path] ?? "" };
    expect(affectedTests(tests, [changed], repository).map(({ path }) => path)).toEqual(expected);
  });
});

describe("the tests of the built product", () => {
  const product = {
    "packages/features/pins/src/owner.ts": "",
    "packages/features/jobs/src/contract.ts": "",
    "packages/edges/mcp/src/tools.ts": "",
    "packages/edges/http/src/router.ts": "",
    "packages/core/mesh/src/network.ts": "",
    "packages/client/src/index.ts": 'import "../../features/jobs/src/contract.ts";',
    "ui/src/page.tsx": "",
    pins: '// Features: pins, mcp\nimport "./packages/client/src/index.ts";',
    jobs: '// Features: jobs\nimport "../capabilities.ts";\nskipWithout(capabilities.browser);',
    inventory: "// Features: all",
    mesh: "",
  };
  const sources = new Map(
    Object.entries(product).map(([name, text]) => [name.includes("/") ? name : `${name}.ts`, text]),
  );
  const built = [...sources].flatMap(([path, text]) =>
    path.includes("/") ? [] : describeTestFile("e2e", path, text),
  );

  it.each([
    ["packages/features/pins/src/owner.ts", "pins.ts inventory.ts"],
    ["packages/features/jobs/src/contract.ts", "jobs.ts inventory.ts"],
    ["packages/edges/mcp/src/tools.ts", "pins.ts inventory.ts"],
    ["ui/src/page.tsx", "jobs.ts"],
    ["packages/edges/http/src/router.ts", "pins.ts jobs.ts inventory.ts mesh.ts"],
    ["packages/core/mesh/src/network.ts", "pins.ts jobs.ts inventory.ts mesh.ts"],
  ])("that a change to %s affects are %s", (changed, expected) => {
    const repository = { paths: [...sources.keys()], read: (path: string) => sources.get(path) ?? "" };
    expect(affectedTests(built, [changed], repository).map(({ path }) => path)).toEqual(expected.split(" "));
  });

  it("name every feature of this repository, and no other", () => {
    const folders = globSync("packages/{features,edges}/*", { cwd: repositoryRoot }).map((path) =>
      basename(path),
    );
    const named = new Set(findTestFiles().flatMap(({ features }) => features));
    expect([...named].toSorted()).toEqual(
      ["all", "ui", ...folders.filter((name) => name !== "http")].toSorted(),
    );
  });
});

describe.skipIf(findProgram("git") === undefined)("changesSince", () => {
  function makeRepository(): { root: string; commit: () => void } {
    const root = mkdtempSync(join(tmpdir(), "pi-controller-git-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const env = { PATH: process.env.PATH, HOME: root };
    const git = (...args: string[]) => execFileSync("git", args, { cwd: root, env, stdio: "pipe" });
    const commit = (): void => {
      git("add", "--all");
      git("-c", "user.name=Ada", "-c", "user.email=ada@example.org", "commit", "--message=Save");
    };
    git("init");
    for (const name of ["kept", "edited", "old", "committed"]) writeFileSync(join(root, name), name);
    commit();
    return { root, commit };
  }

  it("finds edited, renamed and untracked files, and those committed since the revision", () => {
    const { root, commit } = makeRepository();
    writeFileSync(join(root, "committed"), "new text");
    commit();
    writeFileSync(join(root, "edited"), "new text");
    renameSync(join(root, "old"), join(root, "new"));

    const { changed, repository } = changesSince("HEAD", root);
    expect(changed).toEqual(["edited", "old", "new"]);
    expect(repository.paths.toSorted()).toEqual(["committed", "edited", "kept", "new", "old"]);
    expect(repository.read("old")).toBe("");
    expect(changesSince("HEAD~1", root).changed).toEqual(["committed", "edited", "old", "new"]);
  });

  it("names an unknown revision", () => {
    expect(() => changesSince("no-such-branch", makeRepository().root)).toThrow("no-such-branch");
  });
});
