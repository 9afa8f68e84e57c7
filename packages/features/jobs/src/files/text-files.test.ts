import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { TextFiles } from "./text-files.ts";

it("a later run removes only the texts that are no longer needed", async () => {
  const directory = await mkdtemp(join(tmpdir(), "texts-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const earlier = new TextFiles(directory);
  await Promise.all([earlier.add("old", "one"), earlier.add("new", "two")]);
  const later = new TextFiles(directory);
  await later.removeExcept(() => new Set(["new"]));
  expect([await readdir(directory), await later.read("new")]).toEqual([["new"], "two"]);
});
