import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { readLimitedFile, readLimitedFileSync } from "./limited-read.ts";

describe.each([
  ["readLimitedFile", (path: string) => readLimitedFile(path)],
  ["readLimitedFileSync", (path: string) => Promise.resolve(path).then(readLimitedFileSync)],
])("%s", (_name, read) => {
  it("reads a small file whole", async () => {
    expect(await read(import.meta.filename)).toEqual(readFileSync(import.meta.filename));
  });

  it("refuses a file that never ends", async () => {
    await expect(read("/dev/zero")).rejects.toThrow("larger than the limit of 1 MiB");
  });
});
