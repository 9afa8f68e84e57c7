import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { decodePage, encodePage, seededRandom, silentLogger } from "@pi-controller/runtime";
import { canMountDisks, mountSmallDisk, VirtualClock } from "@pi-controller/runtime/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { BOOT_EPOCH, OWNED_FILES } from "./data-directory.ts";
import { MemoryDirectory } from "./memory-directory.ts";
import { SpillFiles } from "./spill-files.ts";
import { openWorkingCopy } from "./working-copy.ts";
import { bytesToWriteBack, writeBack } from "./write-back.ts";

let directory: string;
const onDisk = (name: string) => join(directory, name);
const textOf = (path: string) => readFileSync(path, "utf8");
/** As a new process does. */
const reopen = () => MemoryDirectory.open(directory);
afterEach(async () => (await reopen()).remove());

describe("a working copy", () => {
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "pi-controller-memory-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    mkdirSync(onDisk("files"));
    for (const name of [BOOT_EPOCH, "identity.key", "trust.db", "rules.json", "simulated-pins"])
      writeFileSync(onDisk(name), "old");
  });

  async function change(name: string): Promise<string> {
    const copy = await openWorkingCopy(await reopen(), silentLogger);
    mkdirSync(dirname(join(copy, name)), { recursive: true });
    writeFileSync(join(copy, name), "changed");
    return copy;
  }

  it("copies the peer's state, and symlinks the rest", async () => {
    const copy = await change("trust.db");
    expect(lstatSync(copy).mode & 0o777).toBe(0o700);
    expect(textOf(onDisk("trust.db"))).toBe("old");
    for (const name of ["files", "simulated-pins"])
      expect(lstatSync(join(copy, name)).isSymbolicLink()).toBe(true);
  });

  it.each(["views", "apps/copies", "unsaved-logouts"])("passes on the read error of %s", async (name) => {
    mkdirSync(onDisk("apps"));
    symlinkSync("/proc/self/mem", onDisk(name));
    const copy = await change("trust.db");
    expect(() => textOf(join(copy, name))).toThrow("EIO");
  });

  it("is kept while the identity is unreadable", async () => {
    await change("rules.json");
    renameSync(onDisk("identity.key"), onDisk("intact"));
    symlinkSync("/proc/self/mem", onDisk("identity.key"));
    await reopen();
    renameSync(onDisk("intact"), onDisk("identity.key"));
    expect(await bytesToWriteBack(await reopen())).toBe("changed".length);
  });

  it("is continued by the next process", async () => {
    await change("rules.json");
    expect(textOf(join(await openWorkingCopy(await reopen(), silentLogger), "rules.json"))).toBe("changed");
  });

  it("is written back with every file that a feature declares", async () => {
    const directories = ["files", ...OWNED_FILES.map(({ name }) => dirname(name))];
    const names = OWNED_FILES.map(({ name }) => name).filter((name) => !directories.includes(name));
    for (const name of names) await change(name);
    await writeBack(await reopen(), silentLogger);
    expect(names.filter((name) => textOf(onDisk(name)) !== "changed")).toEqual([]);
    expect((await reopen()).path).toBeUndefined();
  });

  it("is written back with its deletions", async () => {
    rmSync(join(await change("trust.db"), "rules.json"));
    await writeBack(await reopen(), silentLogger);
    expect(existsSync(onDisk("rules.json"))).toBe(false);
  });

  it("needs space only for the files that have changed", async () => {
    await change("rules.json");
    expect(await bytesToWriteBack(await reopen())).toBe("changed".length);
  });

  it("is written back through the link to a file that was moved", async () => {
    renameSync(onDisk("rules.json"), onDisk("files/moved"));
    symlinkSync(onDisk("files/moved"), onDisk("rules.json"));
    await change("rules.json");
    await writeBack(await reopen(), silentLogger);
    expect(textOf(onDisk("files/moved"))).toBe("changed");
  });

  it("replaces nothing and stays in memory if one file cannot be written", async () => {
    await change("rules.json");
    await change("trust.db");
    mkdirSync(onDisk("trust.db.new"));
    await expect(writeBack(await reopen(), silentLogger)).rejects.toThrow("EISDIR");
    expect(textOf(onDisk("rules.json"))).toBe("old");
    expect((await reopen()).path).toBeDefined();
  });

  it("is discarded when the data directory belongs to another identity", async () => {
    const copy = await change("rules.json");
    writeFileSync(onDisk("identity.key"), "another");
    expect([(await reopen()).path, existsSync(copy)]).toEqual([undefined, false]);
  });
});

describe.skipIf(!canMountDisks())("a spill file", () => {
  const STATES = "device-states.json";
  let clock: VirtualClock;
  let disk: ReturnType<typeof mountSmallDisk>;
  beforeEach(() => {
    clock = new VirtualClock();
    disk = mountSmallDisk(1);
    directory = disk.path;
    onTestFinished(() => disk.remove());
  });
  const open = async () =>
    new SpillFiles({ clock, logger: silentLogger, random: seededRandom(1) }, await reopen());
  const fill = () => expect(() => writeFileSync(onDisk("filler"), Buffer.alloc(2 ** 21))).toThrow("ENOSPC");

  it("hands what a full disk has refused to the next process", async () => {
    fill();
    await (await open()).text(STATES).writeOrSpill("off");
    expect(await (await open()).text(STATES).read()).toBe("off");
  });

  it("moves to the disk once that has room", async () => {
    const files = await open();
    fill();
    await files.text(STATES).writeOrSpill("off");
    expect(files.problem).toBe("full");
    rmSync(onDisk("filler"));
    await clock.advance(5_000);
    await files.stop();
    expect([textOf(onDisk(STATES)), files.problem]).toEqual(["off", undefined]);
    expect(await bytesToWriteBack(await reopen())).toBe(0);
  });

  it("has reserved room for a page that grows on a full disk", async () => {
    const page = (await open()).page("gpio-leases");
    const value = "x".repeat(50_000);
    await page.read();
    fill();
    await page.write(encodePage(value));
    await page.sync();
    await page.close();
    expect(decodePage(readFileSync(onDisk("gpio-leases")))).toBe(value);
    expect(statSync(onDisk("gpio-leases")).mode & 0o777).toBe(0o600);
  });

  it("does not report a page on a read-only disk as synced", async () => {
    disk.remount("ro");
    const page = (await open()).page("gpio-leases");
    await page.write(encodePage("stop"));
    await expect(page.sync()).rejects.toThrow("is read-only");
  });
});
