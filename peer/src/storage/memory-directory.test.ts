import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { memoryDirectory, removeLeftCopies } from "./memory-directory.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-memory-"));
  mkdirSync(join(directory, "files"));
  writeFileSync(join(directory, "boot-epoch"), "7\n");
  writeFileSync(join(directory, "trust.db"), "a mesh");
  writeFileSync(join(directory, "simulated-pins"), "wire GPIO17 GPIO27");
});
afterEach(() => rmSync(directory, { recursive: true }));

describe("a data directory in memory", () => {
  it("copies the peer's state, and symlinks the rest", async () => {
    const memory = await memoryDirectory(directory);
    try {
      expect(lstatSync(memory.path).mode & 0o777).toBe(0o700);
      writeFileSync(join(memory.path, "trust.db"), "changed");
      expect(readFileSync(join(directory, "trust.db"), "utf8")).toBe("a mesh");
      for (const name of ["files", "simulated-pins"]) {
        expect([name, lstatSync(join(memory.path, name)).isSymbolicLink()]).toEqual([name, true]);
      }
      writeFileSync(join(memory.path, "boot-epoch"), "9\n");
    } finally {
      await memory.close();
    }
    expect(existsSync(memory.path)).toBe(false);
    expect(readFileSync(join(directory, "boot-epoch"), "utf8")).toBe("9\n");
  });

  it("is removed at the next start only if its peer is no longer running", async () => {
    const memory = await memoryDirectory(directory);
    await removeLeftCopies(directory);
    expect(existsSync(memory.path)).toBe(true);
    const { pid } = spawnSync("true");
    const left = memory.path.replace(/\d+$/, String(pid));
    mkdirSync(left);
    await removeLeftCopies(directory);
    expect(existsSync(left)).toBe(false);
    await memory.close();
  });
});
