import { execFileSync } from "node:child_process";
import { hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localAccess, type RootAccess } from "@pi-controller/hosts";
import { expect, it, onTestFinished } from "vitest";
import { MAX_SAVED_DIRECTORY_BYTES } from "../contract/file-limits.ts";
import { packDirectory, unpackDirectory } from "./archives.ts";

/** A folder with the job's directory `old`, a folder `outside` with one file, and the place `new` to restore to. */
function createFolder() {
  const folder = fs.mkdtempSync(join(tmpdir(), "pi-controller-archives-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const at = (path: string) => join(folder, path);
  function write(path: string, content: string | Buffer, mode = 0o644): void {
    fs.mkdirSync(join(at(path), ".."), { recursive: true });
    fs.writeFileSync(at(path), content);
    fs.chmodSync(at(path), mode);
  }
  function unpack(archive: Buffer, access = localAccess()): Promise<boolean> {
    write("archive", archive);
    return unpackDirectory(access, at("new"), { path: at("archive"), sha256: hash("sha256", archive) });
  }
  write("old/count", "7");
  write("outside/key", "not the job's", 0o600);
  return {
    at,
    write,
    unpack,
    read: (path: string) => fs.readFileSync(at(path), "utf8"),
    modeOf: (path: string) => fs.statSync(at(path)).mode & 0o7777,
    pack: async () => Buffer.from((await packDirectory(localAccess(), at("old"))) ?? "", "base64"),
    /** An archive that no node would make. */
    forge: (...args: string[]) => execFileSync("tar", ["-czPf", "-", "-C", at("old"), ...args]),
  };
}

it("brings files back with their modes, except set-user-ID", async () => {
  const { modeOf, pack, read, unpack, write } = createFolder();
  write("old/bin/größe 1", "#!/bin/sh", 0o4775);
  write("old/token", "secret", 0o600);
  await unpack(await pack());
  expect([read("new/count"), modeOf("new/bin/größe 1"), modeOf("new/token")]).toEqual(["7", 0o775, 0o600]);
});

it.runIf(process.getuid?.() === 0)("gives the files back to the job's user", async () => {
  const { at, pack, unpack, write } = createFolder();
  const user = 1_900_000_000;
  execFileSync("chown", ["-R", `${user}:${user}`, at("old")]);
  write("new/count", "1");
  await unpack(await pack());
  const paths = ["new", "new/count", "new/before-restore/count"];
  expect(paths.map((path) => fs.statSync(at(path)).uid)).toEqual([user, user, user]);
});

it("saves a link that leads outside as a link", async () => {
  const { at, modeOf, pack, unpack } = createFolder();
  fs.symlinkSync(at("outside/key"), at("old/link"));
  await unpack(await pack());
  expect([fs.readlinkSync(at("new/link")), modeOf("outside/key")]).toEqual([at("outside/key"), 0o600]);
});

it("saves a directory that has a socket and a named pipe", async () => {
  const { at, pack, read, unpack } = createFolder();
  execFileSync("mkfifo", [at("old/pipe")]);
  const server = createServer().listen(at("old/socket"));
  onTestFinished(() => void server.close());
  await once(server, "listening");
  await unpack(await pack());
  expect(read("new/count")).toBe("7");
});

it("saves a directory whose files change meanwhile", async () => {
  const run = async () => ({ exitCode: 1, stdout: "H4sI", stderr: "tar: ./log: file changed as we read it" });
  expect(await packDirectory({ ...localAccess(), run }, "/directory")).toBe("H4sI");
});

it("applies the size limit after compression", async () => {
  const { at, write } = createFolder();
  write("old/log", "21.5\n".repeat(MAX_SAVED_DIRECTORY_BYTES));
  expect(await packDirectory(localAccess(), at("old"))).not.toBeNull();
  write("old/photo", randomBytes(2 * MAX_SAVED_DIRECTORY_BYTES));
  expect(await packDirectory(localAccess(), at("old"))).toBeNull();
});

it("fails for a directory that cannot be read", async () => {
  await expect(packDirectory(localAccess(), createFolder().at("missing"))).rejects.toThrow("Could not read");
});

it("moves the files that were there into before-restore", async () => {
  const { pack, read, unpack, write } = createFolder();
  write("old/before-restore/count", "0");
  write("new/count", "1");
  expect(await unpack(await pack())).toBe(true);
  const paths = ["new/count", "new/before-restore/count", "new/before-restore.~1~/count"];
  expect(paths.map(read)).toEqual(["7", "1", "0"]);
});

it("changes nothing when the same archive is restored again", async () => {
  const { at, pack, unpack } = createFolder();
  const archive = await pack();
  expect([await unpack(archive), await unpack(archive)]).toEqual([true, false]);
  expect(fs.readdirSync(at("new"))).toEqual(["count"]);
});

it.each([1, 2, 3])("loses no file if move number %i is interrupted", async (interrupted) => {
  const { pack, read, unpack, write } = createFolder();
  write("new/mine", "1");
  let moves = 0;
  const failing: RootAccess = {
    ...localAccess(),
    async run(program, args) {
      if (program === "mv" && ++moves === interrupted) throw new Error("power cut");
      return localAccess().run(program, args);
    },
  };
  await expect(unpack(await pack(), failing)).rejects.toThrow("power cut");
  await unpack(await pack());
  expect(["new/count", "new/before-restore/mine"].map(read)).toEqual(["7", "1"]);
});

it("refuses an archive with a path that leads outside", async () => {
  const { at, forge, unpack } = createFolder();
  await expect(unpack(forge("--transform=s,count,../outside/planted,", "count"))).rejects.toThrow("tar");
  expect([fs.readdirSync(at("outside")), fs.existsSync(at("new"))]).toEqual([["key"], false]);
});

it("refuses an archive that writes through a link of its own", async () => {
  const { at, forge, unpack } = createFolder();
  fs.symlinkSync(at("outside"), at("old/link"));
  await expect(unpack(forge("--transform=s,^count,link/planted,", "link", "count"))).rejects.toThrow("tar");
  expect(fs.readdirSync(at("outside"))).toEqual(["key"]);
});

it("keeps the present files if the archive is damaged", async () => {
  const { at, pack, unpack, write } = createFolder();
  write("new/mine", "1");
  await expect(unpack((await pack()).subarray(0, 40))).rejects.toThrow("tar");
  expect(fs.readdirSync(at("new"))).toEqual(["mine"]);
});
