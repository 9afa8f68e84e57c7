import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { capabilities, skipWithout } from "../test/capabilities.ts";
import { repositoryRoot } from "./processes.ts";

type Permissions = Readonly<Record<string, string>>;

interface Job {
  readonly needs?: string;
  readonly environment?: unknown;
  readonly permissions?: Permissions;
  readonly steps: readonly { readonly run?: string; readonly uses?: string }[];
}

interface Workflow {
  readonly on: unknown;
  readonly permissions?: Permissions;
  readonly jobs: Readonly<Record<string, Job>>;
}

const read = (file: string): Workflow => parse(readFileSync(file, "utf8")) as Workflow;
const hasSecrets = (part: unknown): boolean => /\bsecrets\b/.test(JSON.stringify(part));

const files = globSync(join(repositoryRoot, ".github/workflows/*"));
const release = read(join(repositoryRoot, ".github/workflows/release.yml"));
const jobs = files.flatMap((file) =>
  Object.entries(read(file).jobs).map(([name, job]) => ({ ...job, id: `${basename(file, ".yml")}/${name}` })),
);
const steps = jobs.flatMap((job) => job.steps);

describe("GitHub's workflows", () => {
  it.skipIf(skipWithout(capabilities.actionlint))("pass actionlint", () => {
    const { status, stdout, stderr } = spawnSync("actionlint", files, { encoding: "utf8" });
    expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: "" });
  });

  it("give secrets only to the job that signs a release, in its protected environment", () => {
    expect(jobs.filter(hasSecrets)).toMatchObject([{ id: "release/sign", environment: "release" }]);
    expect(files.filter((file) => hasSecrets({ ...read(file), jobs: {} }))).toEqual([]);
  });

  it("build and install nothing in the job that signs", () => {
    expect(release.jobs.sign?.steps.map(({ run, uses }) => run ?? uses?.split("@")[0])).toEqual([
      "actions/checkout",
      "actions/download-artifact",
      '.ci/release sign "$RUNNER_TEMP/unsigned/artifact.tar"',
      ".ci/release check-size",
      "actions/upload-pages-artifact",
    ]);
  });

  it("restore no cache during a release", () => {
    const cached = jobs.filter((job) => job.steps.some(({ uses }) => uses?.startsWith("actions/cache")));
    expect(cached.map(({ id }) => id)).toEqual(["gate/gate"]);
  });

  it("start a release only by hand", () => {
    expect(release.on).toBe("workflow_dispatch");
  });

  it("sign and publish a release only after its tests", () => {
    expect(release.jobs).toMatchObject({
      build: { needs: "test" },
      sign: { needs: "build" },
      publish: { needs: "sign" },
      archive: { needs: "publish" },
    });
  });

  it("let only the jobs that publish write anything", () => {
    for (const file of files) expect(read(file).permissions, file).toEqual({ contents: "read" });
    const own = jobs.filter(({ permissions }) => permissions !== undefined);
    expect(own.map(({ id, permissions }) => [id, permissions])).toEqual([
      ["release/publish", { pages: "write", "id-token": "write" }],
      ["release/archive", { contents: "write" }],
    ]);
  });

  it("use only GitHub's own actions, each pinned to a commit", () => {
    const actions = steps.flatMap(({ uses }) => uses ?? []);
    expect(actions.filter((action) => !/^actions\/[\w-]+@[0-9a-f]{40}$/.test(action))).toEqual([]);
  });

  it("run only the project's own scripts", () => {
    const scripts = globSync(".ci/*", { cwd: repositoryRoot });
    const programs = steps.flatMap(({ run }) => run?.trim().split(/[\n;|&]+/) ?? []);
    expect(programs.filter((line) => !scripts.includes(line.trim().split(" ")[0] ?? ""))).toEqual([]);
  });
});
