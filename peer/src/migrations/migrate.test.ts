import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { EditDatabase } from "@pi-controller/feature/resources";
import { stateIn, stateMap } from "@pi-controller/feature/state";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { silentLogger as logger, plainKeys } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import * as z from "zod";
import { ownVault } from "../member/own-seal.ts";
import { RESOURCES } from "../storage/data-directory.ts";
import { MemoryDirectory } from "../storage/memory-directory.ts";
import { buildDateMs } from "../version.ts";
import { expireKeptCopy } from "./expiry.ts";
import { FORMAT } from "./format.ts";
import { goBack } from "./go-back.ts";
import { withKeptCopy } from "./kept-copy.ts";
import { checkFormat, migrate } from "./migrate.ts";

const [FLAG, OTHER] = ["1".repeat(64), "2".repeat(64)];
const OLD_FILES = {
  "accepted-flag-signatures": FLAG,
  "accepted-signatures": OTHER,
  "boot-epoch": "7\n",
  "documents/level/000003.log": "old",
  "jobs/jobs.db": "old",
  "apps/passwords": "old",
  "trust.db": "old",
  "clock.json": "{}",
};

let root: string;
let directory: string;
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "pi-controller-migration-"));
  directory = join(root, "data");
  write(OLD_FILES);
  await loadOrCreateIdentity(directory, plainKeys);
});
afterEach(() => rmSync(root, { recursive: true }));

function write(files: Record<string, string>) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
}

function contents(of = directory) {
  const files = readdirSync(of, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ name, parentPath }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [relative(of, path), readFileSync(path, "utf8")]));
}

const check = async (recover = false) => checkFormat(await MemoryDirectory.open(directory), logger, recover);
const upgrade = (nowMs = 0) => migrate(directory, { clock: { now: () => nowMs }, keys: plainKeys, logger });
const upgradeToLaterFormat = (change: () => void) =>
  withKeptCopy(directory, { format: FORMAT, formerNames: [], upgradedAtMs: 0 }, async () => {
    write({ "format.json": JSON.stringify({ format: FORMAT + 1 }) });
    change();
  });

describe("a data directory without a stated format", () => {
  it("needs its migration only once", async () => {
    expect(await check()).toBe(true);
    await upgrade();
    expect(await check()).toBe(false);
  });

  it("has its accepted signatures in one file after the migration", async () => {
    await upgrade();
    expect(contents()["accepted-signatures"]?.split("\n")).toEqual([FLAG, OTHER]);
    expect(contents()).not.toHaveProperty("accepted-flag-signatures");
  });

  it("keeps no second copy of the node's private key", async () => {
    await upgrade();
    expect(readdirSync(join(directory, "before-upgrade"))).not.toContain("identity.key");
  });

  it("is unchanged after a migration has failed", async () => {
    writeFileSync(join(directory, "identity.key"), "damaged");
    const before = contents();
    await expect(upgrade()).rejects.toThrow("is intact, but could not be migrated");
    expect(contents()).toEqual(before);
  });

  it("is unchanged at the start after a kill in the middle of a migration", async () => {
    const before = contents();
    await upgradeToLaterFormat(() => {
      write({ "clock.json": "half", "devices.json": "half", "documents/level/000004.log": "half" });
      cpSync(directory, join(root, "killed"), { recursive: true });
    });
    directory = join(root, "killed");
    expect(await check()).toBe(true);
    expect(contents()).toEqual(before);
  });

  it("is not migrated while a peer is using it", async () => {
    using sessions = new DatabaseSync(join(directory, "sessions.db"));
    sessions.exec("PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; CREATE TABLE a (b)");
    await expect(upgrade()).rejects.toThrow(/another/i);
    expect(await check()).toBe(true);
  });
});

describe("a data directory of an unknown format", () => {
  it("is refused, and stays as it is", async () => {
    await upgrade();
    write({ "format.json": '{"format":99}' });
    const before = contents();
    await expect(check()).rejects.toThrow(
      `has format 99, and this version of Pi-Controller knows formats up to`,
    );
    expect(contents()).toEqual(before);
  });

  it("goes back if a later version has migrated it from this format", async () => {
    await upgrade();
    await upgradeToLaterFormat(() => write({ "clock.json": "later" }));
    expect(await check()).toBe(false);
    expect(contents()["clock.json"]).toBe("{}");
  });

  it("keeps its latest files when --recover replaces a damaged format.json", async () => {
    await upgrade();
    write({ "format.json": "\0\0", "clock.json": "new" });
    await expect(check()).rejects.toThrow("format.json is damaged");
    expect([await check(true), await check(), contents()["clock.json"]]).toEqual([false, false, "new"]);
  });
});

describe.each([
  ["apps/records", "apps"],
  ["apps/invitations", "app-invitations"],
])("the sealed file %s of 0.4.0", (name, kind) => {
  beforeEach(async () => {
    const { privateKey } = await loadOrCreateIdentity(directory, plainKeys);
    const old = { name, backup: { part: "apps" }, ifLost: "", whenFull: "refuse", isSealed: true } as const;
    const state = stateIn(
      directory,
      { stateFiles: { old } },
      { logger, vault: ownVault(privateKey, "app secrets") },
    );
    const file = state.open("old", stateMap(z.unknown()));
    await file.load();
    await file.set("wiki", { name: "wiki", version: 1, signature: "accepted" });
  });

  it("is imported into the accepted edits, and deleted", async () => {
    await upgrade();
    const edits = new EditDatabase({ clock: { now: () => 0 }, logger }, join(directory, RESOURCES));
    const heads = await edits.heads(kind).finally(() => edits.stop());
    expect(heads).toEqual([expect.stringContaining('"signature":"accepted"')]);
    expect(Object.keys(contents()).filter((path) => path.startsWith(name))).toEqual([]);
  });

  it("is there again after going back", async () => {
    const before = contents();
    await upgrade();
    await goBack(directory);
    expect(contents()).toEqual(before);
  });
});

describe("going back", () => {
  it("returns the configuration to the moment of the upgrade", async () => {
    const before = contents();
    await upgrade();
    write({ "clock.json": "new", "rules.json": "new", "documents/level/000004.log": "new" });
    await goBack(directory);
    expect(contents()).toEqual(before);
  });

  it("leaves counters, logs and the records of jobs and apps as they are", async () => {
    const lasting = {
      "boot-epoch": "9\n",
      "audit.db": "new",
      history: "new",
      "jobs/jobs.db": "new",
      "apps/passwords": "new",
    };
    await upgrade();
    write(lasting);
    await goBack(directory);
    expect(contents()).toMatchObject(lasting);
  });

  it.each(["documents", "trust.db"])(
    "leaves %s on the disk to which its owner has moved it",
    async (name) => {
      const disk = join(root, "disk");
      mkdirSync(disk);
      renameSync(join(directory, name), join(disk, name));
      symlinkSync(join(disk, name), join(directory, name));
      const before = contents(disk);
      await upgrade();
      write({ "trust.db": "new", "documents/level/000003.log": "new" });
      await goBack(directory);
      expect(lstatSync(join(directory, name)).isSymbolicLink()).toBe(true);
      expect(contents(disk)).toEqual(before);
    },
  );

  it("lets the next upgrade migrate what the earlier version has written since", async () => {
    await upgrade();
    await goBack(directory);
    write({ "accepted-flag-signatures": "3".repeat(64) });
    expect(await check()).toBe(true);
    await upgrade();
    expect(contents()["accepted-signatures"]).toContain("3".repeat(64));
  });

  it("is possible for 30 days after the upgrade", async () => {
    const clock = new VirtualClock();
    await clock.advance(Math.max(0, buildDateMs() - clock.now()));
    await upgrade(clock.now());
    const kept = join(directory, "before-upgrade");
    await clock.advance(30 * DAY_MS - 2 * 3_600_000);
    expireKeptCopy(directory, { clock, logger });
    await clock.advance(3_600_000);
    expect(existsSync(kept)).toBe(true);
    const isKeptAnHourLater = () => clock.advance(3_600_000).then(() => readdirSync(directory).join());
    await expect.poll(isKeptAnHourLater).not.toContain("before-upgrade");
    await expect(goBack(directory)).rejects.toThrow("has no old files to go back to");
  });
});
