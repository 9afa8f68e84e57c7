import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { writePeerPackage } from "../testing/peer-package.ts";
import { readPackage } from "./read-package.ts";

describe("reading a package file", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "pi-controller-package-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("returns its version and architecture", async () => {
    const { path } = writePeerPackage(folder, { version: "0.2.0+build7", processor: "arm64" });
    expect(await readPackage(path)).toEqual({ version: "0.2.0+build7", architecture: "arm64" });
  });

  it("rejects another package, a file that is not a package, and a truncated one", async () => {
    const other = writePeerPackage(folder, { name: "nginx", version: "1.2", processor: "x64" });
    await expect(readPackage(other.path)).rejects.toThrow("but got nginx");
    const { path } = writePeerPackage(folder, { version: "0.2.0", processor: "x64" });
    const content = readFileSync(path);
    for (const wrong of [Buffer.from("<html>Log in</html>"), content.subarray(0, 150), Buffer.alloc(0)]) {
      writeFileSync(path, wrong);
      await expect(readPackage(path)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    }
  });
});
