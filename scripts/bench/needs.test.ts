import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { basename } from "node:path";
import { expect, test } from "vitest";
import { repositoryRoot } from "../processes.ts";
import { benchmarkNeeds } from "./needs.ts";

test("every benchmark declares its needs", () => {
  const names = globSync("test/bench/*.ts", { cwd: repositoryRoot }).map((file) => basename(file, ".ts"));
  expect([...benchmarkNeeds([]).keys()].toSorted()).toEqual(names.toSorted());
});

test("a benchmark names a missing program before it starts anything", () => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ["scripts/bench.ts", "soak"], {
    cwd: repositoryRoot,
    encoding: "utf8",
    env: { ...process.env, PATH: "/nonexistent" },
  });
  expect(stderr).toContain("The benchmark soak cannot run here");
  expect(stderr).toContain("needs webhook (Debian package webhook)");
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
}, 60_000);
