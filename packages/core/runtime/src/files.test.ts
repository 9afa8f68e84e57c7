import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { makeDirectory } from "./files.ts";

it("makeDirectory creates missing parents, and leaves existing directories unchanged", () => {
  const folder = mkdtempSync(join(tmpdir(), "make-directory-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "one", "two");
  makeDirectory(path, 0o700);
  makeDirectory(path, 0o755);
  expect(statSync(path).mode & 0o777).toBe(0o700);
  makeDirectory("/", 0o700);
  writeFileSync(join(folder, "file"), "");
  expect(() => makeDirectory(join(folder, "file"), 0o700)).toThrow("EEXIST");
  expect(() => makeDirectory(join(folder, "file", "below"), 0o700)).toThrow("ENOTDIR");
});

it("makeDirectory fails immediately under /proc", () => {
  expect(() => makeDirectory("/proc/nothing/below", 0o700)).toThrow("ENOENT");
});
