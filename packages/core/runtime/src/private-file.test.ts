import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { writePrivateFile } from "./private-file.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "private-file-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

it("writePrivateFile atomically replaces a file with one that only its owner can read", async () => {
  const path = join(folder, "secret");
  writeFileSync(path, "old", { mode: 0o644 });
  await writePrivateFile(path, "new");
  expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777]).toEqual(["new", 0o600]);
  mkdirSync(join(folder, "taken"));
  await expect(writePrivateFile(join(folder, "taken"), "new")).rejects.toThrow("taken");
  expect(readdirSync(folder).sort()).toEqual(["secret", "taken"]);
});
