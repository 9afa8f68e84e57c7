import { randomUUID } from "node:crypto";
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { damageSuffix, textAt } from "@pi-controller/feature/state";
import { loadOrCreateIdentity } from "@pi-controller/mesh/libp2p";
import { plainKeys, silentLogger } from "@pi-controller/runtime";
import { TrustStore } from "@pi-controller/trust";
import { type TestMesh, testMesh } from "@pi-controller/trust/testing";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { forgetMesh, isForgetting, markForgetting } from "./data-directory.ts";
import { MemoryDirectory } from "./memory-directory.ts";
import { mendDataDirectory } from "./mend-data-directory.ts";
import { openWorkingCopy } from "./working-copy.ts";

const MOVED = ["documents", "files", "events.db", "boot-epoch", "identity.key", "trust.db"];
/** Every name that a release has owned. Remove one only with a migration that deletes the file. */
const RELEASED = [
  "accepted-signatures",
  "alert-channels",
  "alert-queue",
  "audit.db",
  "backup-schedule",
  "backup-trial",
  "boot-epoch",
  "cluster-data",
  "cluster-keys",
  "device-states.json",
  "report-keys.json",
  "devices.json",
  "documents",
  "events.db",
  "files",
  "gpio-leases",
  "history",
  "identity-contest",
  "identity.key",
  "jobs",
  "lock-voter",
  "log-forwarding",
  "lost-history.json",
  "mqtt-connection",
  "node-authority.key",
  "restored.json",
  "rules.json",
  "sessions.db",
  "snapshots.json",
  "tls-leaf.pem",
  "tpm-key.json",
  "trust.db",
];

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "pi-controller-data-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

it("forgetMesh deletes the peer's files, including partial and damaged ones, and no others", async () => {
  const own = [
    "identity.key",
    `identity.key.${randomUUID()}`,
    `node-authority.key.${randomUUID()}`,
    "boot-epoch.new",
    "before-upgrade/trust.db",
    "before-upgrade.new/trust.db",
    "gpio-leases",
    "trust.db",
    "trust.db-wal",
    "trust.db.new",
    "trust.db.new-journal",
    "trust.db.damaged-2026-01-01T00-00-02-000Z",
    "sessions.db.damaged-2026-01-01T00-00-02-000Z-shm",
    "documents/level/000003.log",
    "documents.damaged-2026-01-01T00-00-02-000Z/level/000003.log",
  ];
  const others = [
    "format.json",
    "documents.txt",
    "identity.key.pub",
    "my-trust.db",
    "config.yaml",
    "simulated-sensors",
  ];
  for (const name of [...own, ...others]) {
    mkdirSync(join(directory, name, ".."), { recursive: true });
    writeFileSync(join(directory, name), "content");
  }
  await markForgetting(directory);
  expect(isForgetting(directory)).toBe(true);
  await forgetMesh(directory);
  expect(readdirSync(directory).sort()).toEqual([...others].sort());
  await forgetMesh(directory);
});

it("forgetMesh deletes every file that a release has owned", async () => {
  for (const name of RELEASED) writeFileSync(join(directory, name), "content");
  await forgetMesh(directory);
  expect(readdirSync(directory)).toEqual([]);
});

describe("a feature's file", () => {
  const mend = (logger = silentLogger) =>
    mendDataDirectory(directory, logger, { recover: false, nowMs: 0, openKeys: async () => plainKeys });

  it("is set aside with the manifest's warning if it is not a file", async () => {
    mkdirSync(join(directory, "rules.json"));
    const warn = vi.fn();
    await mend({ ...silentLogger, warn });
    expect(readdirSync(directory)).toEqual(["rules.json.damaged-1970-01-01T00-00-00-000Z"]);
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      { file: join(directory, "rules.json"), problem: "it is a directory" },
      "A damaged file was set aside: this node's rules are read from the mesh's copy again. Any that still do not run have to be saved again",
    );
  });

  it("keeps its first damaged copy and the two latest", async () => {
    const file = textAt(directory, "views");
    for (const nowMs of [1, 2, 3, 4, 5]) {
      await file.write("damaged");
      await file.copyAside(damageSuffix(nowMs));
    }
    const copies = [1, 4, 5].map((nowMs) => `views${damageSuffix(nowMs)}`);
    expect(readdirSync(directory).toSorted()).toEqual(["views", ...copies]);
  });

  it("keeps an earlier damaged copy when it is set aside", async () => {
    writeFileSync(join(directory, `views${damageSuffix(-1)}`), "damaged");
    mkdirSync(join(directory, "views"));
    await mend();
    expect(readdirSync(directory)).toHaveLength(2);
  });

  it("is left in place if the manifest does not say what its loss means", async () => {
    mkdirSync(join(directory, "lock-voter"));
    await mend();
    expect(readdirSync(directory)).toEqual(["lock-voter"]);
  });

  it("is linked instead of copied into memory if it is large", async () => {
    for (const name of ["history", "rules.json"]) writeFileSync(join(directory, name), "[]");
    const memory = await MemoryDirectory.open(directory);
    const copy = await openWorkingCopy(memory, silentLogger);
    const linked = readdirSync(copy).filter((name) => lstatSync(join(copy, name)).isSymbolicLink());
    await memory.remove();
    expect(linked).toEqual(["history"]);
  });
});

describe("data that was moved to another disk and symlinked", () => {
  let disk: string;
  let mesh: TestMesh;
  beforeAll(async () => {
    mesh = await testMesh();
  });
  afterAll(() => mesh.dispose());
  beforeEach(async () => {
    disk = mkdtempSync(join(tmpdir(), "pi-controller-disk-"));
    await loadOrCreateIdentity(directory);
    for (const name of ["documents/level", "files"]) mkdirSync(join(directory, name), { recursive: true });
    for (const name of ["events.db", "boot-epoch", "documents/format.json"]) {
      writeFileSync(join(directory, name), "");
    }
    await TrustStore.create(directory, mesh.founded.meshId, mesh.founded.envelopes);
    for (const name of MOVED) {
      renameSync(join(directory, name), join(disk, name));
      symlinkSync(join(disk, name), join(directory, name));
    }
  });
  afterEach(() => rmSync(disk, { recursive: true, force: true }));

  const mend = () =>
    mendDataDirectory(directory, silentLogger, { recover: false, nowMs: 0, openKeys: async () => plainKeys });

  it("is not treated as damaged", async () => {
    const before = readdirSync(directory);
    await mend();
    expect(readdirSync(directory)).toEqual(before);
  });

  it("is reported as missing if that disk is not mounted", async () => {
    rmSync(disk, { recursive: true });
    await expect(mend()).rejects.toThrow(/is a link to .*its disk may not be mounted/);
  });

  it("is copied into memory if the disk is not writable", async () => {
    const memory = await MemoryDirectory.open(directory);
    const copy = await openWorkingCopy(memory, silentLogger);
    expect(lstatSync(join(copy, "documents")).isDirectory()).toBe(true);
    await memory.remove();
    expect(existsSync(join(disk, "documents/format.json"))).toBe(true);
  });

  it("is deleted when the node leaves the mesh", async () => {
    await forgetMesh(directory);
    expect([readdirSync(directory), readdirSync(disk)]).toEqual([[], []]);
  });
});
