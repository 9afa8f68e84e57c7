import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { checksumsIn } from "./checksums.ts";

const HASH = "ab".repeat(32);
const LINE = `${HASH}  k3s-arm64\n`;
const NAME = "sha256sum-arm64.txt";

describe("checksum files in a folder", () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "checksums-"));
  });
  afterEach(() => rm(folder, { recursive: true }));

  async function hashFrom(files: Readonly<Record<string, string | Buffer>>): Promise<string | undefined> {
    for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
    return (await checksumsIn(folder, await readdir(folder), ["k3s-arm64"])).get("k3s-arm64");
  }

  it.each(["sha256sum-arm64 (1).txt", "sha256sum-arm64.txt.1", "Copy of sha256sum-arm64.txt", "SHA256SUMS"])(
    "are recognized under the name %s",
    async (name) => expect(await hashFrom({ [name]: LINE })).toBe(HASH),
  );

  it.each([
    ["UTF-16", Buffer.from(`\ufeff${LINE}`, "utf16le")],
    ["indentation and upper case", `  ${HASH.toUpperCase()}\tk3s-arm64 \n`],
    ["carriage returns only", `${HASH}  k3s\r${HASH}  k3s-arm64\r`],
    ["a Windows path", `${HASH} *C:\\My files\\k3s-arm64\r\n`],
  ])("are parsed with %s", async (_what, content) => expect(await hashFrom({ [NAME]: content })).toBe(HASH));

  it("may be absent", async () => expect(await hashFrom({})).toBeUndefined());

  it("may be duplicated or accompanied by macOS metadata files", async () => {
    const files = { [NAME]: LINE, "sha256sum-arm64 (1).txt": LINE, [`._${NAME}`]: "\0\x05\x16\x07" };
    expect(await hashFrom(files)).toBe(HASH);
  });

  it.each([
    ["a web page", { [NAME]: "<!DOCTYPE html><title>Sign in</title>" }, /arm64\.txt is not a checksum file/],
    ["an empty file", { [NAME]: "" }, /is not a checksum file/],
    ["a large file", { [NAME]: LINE.repeat(1_000) }, /is not a checksum file/],
    ["a truncated file", { [NAME]: `${HASH}  k3s\n${HASH.slice(0, 9)}` }, /k3s-arm64 is not listed in/],
    [
      "files of two versions",
      { [NAME]: LINE, "sha256sum-arm64 (1).txt": LINE.replace("ab", "cd") },
      /k3s-arm64 has different checksums/,
    ],
  ])("are rejected given %s", async (_what, files, message) => {
    await expect(hashFrom(files)).rejects.toThrow(message);
  });

  it("are rejected if one cannot be read", async () => {
    await mkdir(join(folder, NAME));
    await expect(hashFrom({})).rejects.toThrow(/Could not read .* \(EISDIR\)/);
  });
});
