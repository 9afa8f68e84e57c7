import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { MemoryEdits } from "../testing/memory-edits.ts";
import { EditDatabase, HISTORY_LENGTH } from "./own-edits.ts";

function newPath(): string {
  const directory = mkdtempSync(join(tmpdir(), "own-edits-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "resources.db");
}

function open(path = newPath()): EditDatabase {
  const database = new EditDatabase({ clock: systemClock(), logger: silentLogger }, path);
  onTestFinished(() => database.stop());
  return database;
}

const edit = (version: number, isHead: boolean, id = "one") => ({
  id,
  part: "",
  version,
  isHead,
  digest: `${id}${version}`,
  record: `${id}${version}`,
});

describe.each([
  ["SQLite", () => open()],
  ["memory", () => new MemoryEdits()],
])("accepted edits in %s", (_name, create) => {
  it("give only the heads of the asked kind", async () => {
    const edits = create();
    await edits.write("notes", [edit(1, true), edit(1, true, "two")]);
    await edits.write("notes", [edit(2, true), edit(1, false)]);
    await edits.write("other", [edit(3, true)]);
    expect((await edits.heads("notes")).sort()).toEqual(["one2", "two1"]);
  });

  it("keep the latest history of a resource, and an older head", async () => {
    const edits = create();
    await edits.write("notes", [
      edit(1, true),
      ...Array.from({ length: 20 }, (_, index) => edit(index + 2, false)),
    ]);
    const history = await edits.history("notes", "one");
    expect(history).toHaveLength(HISTORY_LENGTH + 1);
    expect(history).toEqual(expect.arrayContaining(["one1", "one13", "one21"]));
  });
});

it("creates no database before the first edit", async () => {
  const path = newPath();
  expect(await open(path).heads("notes")).toEqual([]);
  expect(existsSync(path)).toBe(false);
});

it("starts a new database in place of a damaged one", async () => {
  const path = newPath();
  writeFileSync(path, "not a database".repeat(1_000));
  const database = open(path);
  await database.write("notes", [edit(1, true)]);
  expect(await database.heads("notes")).toEqual(["one1"]);
});
