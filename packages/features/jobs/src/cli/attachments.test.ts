import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import type { Mesh } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it, onTestFinished } from "vitest";
import { sampleRun } from "../testing/sample-views.ts";
import { type Destination, downloadOutputFiles, requireFreePaths } from "./attachments.ts";

const mesh = {
  call: async () => ({ items: [{ name: "mine" }] }),
  download: async () => ({ content: Readable.from([Buffer.from("new")]) }),
} as unknown as Mesh;

function occupied(mayOverwrite: boolean): Destination {
  const directory = mkdtempSync(join(tmpdir(), "job-output-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "mine"), "old");
  return { directory, isPerNode: false, mayOverwrite, names: ["mine"] };
}

it("rejects a job whose output would replace a local file, unless --overwrite is given", () => {
  expect(() => requireFreePaths(occupied(false))).toThrow("mine already exists. Add --overwrite");
  expect(() => requireFreePaths(occupied(true))).not.toThrow();
  expect(() => requireFreePaths({ ...occupied(false), names: ["other"] })).not.toThrow();
});

it.each([
  [false, "old"],
  [true, "new"],
])("with --overwrite=%s, ends up with the %s file", async (mayOverwrite, content) => {
  const destination = occupied(mayOverwrite);
  const { terminal } = testTerminal();
  expect(await downloadOutputFiles({ mesh, terminal }, [sampleRun("pi-a")], destination)).toBe(mayOverwrite);
  expect(readFileSync(join(destination.directory, "mine"), "utf8")).toBe(content);
});
