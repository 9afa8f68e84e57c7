import { spawnSync } from "node:child_process";
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { replaceFolder } from "./replace-folder.ts";

let parent: string;
let folder: string;

beforeEach(async () => {
  parent = mkdtempSync(join(tmpdir(), "pi-controller-test-"));
  folder = join(parent, "site");
  await replaceFolder(folder, release("old"));
});
afterEach(() => rmSync(parent, { recursive: true }));

function release(text: string): (directory: string) => Promise<void> {
  return async (directory) => {
    writeFileSync(join(directory, "pi-controller.sources"), text, { mode: 0o600 });
    writeFileSync(join(directory, "SHA256SUMS"), `${"0".repeat(64)}  pi-controller.sources\n`);
    writeFileSync(join(directory, "SHA256SUMS.asc"), "");
  };
}

const published = (): string => readFileSync(join(folder, "pi-controller.sources"), "utf8");
const fail = (): Promise<void> => Promise.reject(new Error("The disk is full"));

/** Runs a process that ends with this statement while it writes a release. */
function endWhileWriting(statement: string): void {
  const module = JSON.stringify(join(import.meta.dirname, "replace-folder.ts"));
  const program = `const { replaceFolder } = await import(${module});
    await replaceFolder(process.argv[1], async () => { console.log("writing"); ${statement}; });`;
  const { stdout } = spawnSync(process.execPath, ["--input-type=module", "-e", program, folder]);
  expect(stdout.toString()).toBe("writing\n");
}

it("keeps the old release in place until the new one is complete", async () => {
  await replaceFolder(folder, async (directory) => {
    await release("new")(directory);
    expect(published()).toBe("old");
  });
  expect([published(), readdirSync(parent)]).toEqual(["new", ["site"]]);
});

it("makes a release readable by a web server's user", () => {
  const modes = [folder, join(folder, "pi-controller.sources")].map((path) => statSync(path).mode & 0o777);
  expect(modes).toEqual([0o755, 0o644]);
});

it("changes nothing when a step fails", async () => {
  await expect(replaceFolder(folder, fail)).rejects.toThrow("The disk is full");
  await expect(replaceFolder(join(parent, "other"), fail)).rejects.toThrow("The disk is full");
  expect([published(), readdirSync(parent)]).toEqual(["old", ["site"]]);
});

it("changes nothing when the process exits", () => {
  endWhileWriting("process.exit(130)");
  expect([published(), readdirSync(parent)]).toEqual(["old", ["site"]]);
});

it("recovers the old release from a run that was killed between its two renames", async () => {
  endWhileWriting('process.kill(process.pid, "SIGKILL")');
  const [work = ""] = readdirSync(parent).filter((name) => name !== "site");
  renameSync(folder, join(parent, work, "old"));
  await expect(replaceFolder(folder, fail)).rejects.toThrow("The disk is full");
  expect([published(), readdirSync(parent)]).toEqual(["old", ["site"]]);
});

it("leaves the work of a run that is still going", async () => {
  const work = `.site.unfinished-${process.ppid}`;
  mkdirSync(join(parent, work));
  await replaceFolder(folder, release("new"));
  expect(readdirSync(parent)).toContain(work);
});

it("refuses to delete a file that is not part of a release, even one that appears meanwhile", async () => {
  const addFile = async (): Promise<void> => writeFileSync(join(folder, "CNAME"), "");
  await expect(replaceFolder(folder, addFile)).rejects.toThrow("CNAME in it is not part of a release");
  await expect(replaceFolder(folder, fail)).rejects.toThrow("CNAME in it is not part of a release");
  expect(readdirSync(folder)).toContain("CNAME");
});

it("replaces the folder that a link points to", async () => {
  symlinkSync(folder, join(parent, "link"));
  await replaceFolder(join(parent, "link"), release("new"));
  expect([published(), lstatSync(join(parent, "link")).isSymbolicLink()]).toEqual(["new", true]);
});
