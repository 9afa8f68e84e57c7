import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { AttributeReader } from "./attribute-reader.ts";

const directory = mkdtempSync(join(tmpdir(), "attribute-reader-"));
const reader = new AttributeReader();
afterAll(() => {
  reader.stop();
  rmSync(directory, { recursive: true });
});

it("returns a file as one line, and a failure as the system's message", async () => {
  const path = join(directory, "iio:device0 $(x)");
  writeFileSync(path, "a * \nb\n");
  expect(await reader.read(path, "i2c")).toBe("a * b");
  await expect(reader.read(join(directory, "gone"), "i2c")).rejects.toThrow(/^No such file or directory$/);
});

it("does not block other buses or Node's file operations while twenty reads hang", async () => {
  const pipes = Array.from({ length: 20 }, (_, index) => join(directory, `pipe-${index}`));
  execFileSync("mkfifo", pipes);
  // Each pipe is written once, so reading it twice only ends if both share one read.
  const blocked = Promise.all([...pipes, ...pipes].map((pipe) => reader.read(pipe, "1-wire")));
  const quick = join(directory, "quick");
  await writeFile(quick, "21500\n");
  expect(await reader.read(quick, "i2c")).toBe("21500");
  expect(await readFile(quick, "utf8")).toBe("21500\n");
  for (const pipe of pipes) await writeFile(pipe, pipe);
  expect(await blocked).toEqual([...pipes, ...pipes]);
});
