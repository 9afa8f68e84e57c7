import { chmod, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { loadOrCreateIdentity } from "./identity.ts";

let directory = "";

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "identity-"));
});

afterEach(async () => {
  await rm(directory, { recursive: true });
});

describe("loadOrCreateIdentity", () => {
  it("creates a key on the first start, and reuses it afterwards", async () => {
    const data = join(directory, "new", "data");
    const first = await loadOrCreateIdentity(data);
    const second = await loadOrCreateIdentity(data);
    expect([first.created, second.created]).toEqual([true, false]);
    expect(second.peer).toBe(first.peer);
    expect(first.peer).toMatch(/^12D3KooW/);
  });

  it("writes only the key file, with mode 600", async () => {
    await loadOrCreateIdentity(directory);
    expect(await readdir(directory)).toEqual(["identity.key"]);
    expect((await stat(join(directory, "identity.key"))).mode & 0o777).toBe(0o600);
  });

  it("rejects a key file that others can read, and suggests chmod", async () => {
    await loadOrCreateIdentity(directory);
    await chmod(join(directory, "identity.key"), 0o644);
    await expect(loadOrCreateIdentity(directory)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("chmod 600"),
    });
  });

  it.each([
    ["empty", ""],
    ["not a key", "hello"],
    ["much too long", "A".repeat(5_000)],
    ["a truncated key", "CAESQLxK"],
  ])("rejects a file that is %s, and does not replace it", async (_what, content) => {
    const path = join(directory, "identity.key");
    await writeFile(path, content, { mode: 0o600 });
    await expect(loadOrCreateIdentity(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
    expect(await readFile(path, "utf8")).toBe(content);
  });

  it("rejects a directory in place of the key file", async () => {
    await mkdir(join(directory, "identity.key"));
    await expect(loadOrCreateIdentity(directory)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });

  it("names the directory if it cannot be created", async () => {
    const file = join(directory, "file");
    await writeFile(file, "");
    await expect(loadOrCreateIdentity(join(file, "data"))).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining(join(file, "data")),
    });
  });
});
