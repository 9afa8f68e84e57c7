// The migration of the latest release's data, on a bad day.
// Features: all
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  existsSync,
  globSync,
  readFileSync,
  rmSync,
  statfsSync,
  truncateSync,
  watch,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { levelStore } from "@pi-controller/document";
import { mountSmallDisk } from "@pi-controller/runtime/testing";
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { latestRelease, recordedPath } from "./releases.ts";

const MIB = 2 ** 20;
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

function unpack(dataDirectory: string) {
  const archive = recordedPath(latestRelease.commit, "data.tar.gz");
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", archive, "--directory", dataDirectory]);
  return { name: "pi-a", dataDirectory, flags: ["--no-mdns"] };
}

const oldFilesIn = (directory: string) =>
  ["devices.json", "rules.json", "alert-channels"].map((name) => readFileSync(join(directory, name), "utf8"));

async function expectMigration(options: ReturnType<typeof unpack>, oldFiles: readonly string[]) {
  const peer = cleanup.peer(await PeerProcess.start(options));
  expect(oldFilesIn(join(options.dataDirectory, "before-upgrade"))).toEqual(oldFiles);
  expect(oldFilesIn(options.dataDirectory)[0]).not.toBe(oldFiles[0]);
  return peer;
}

async function logsIn(dataDirectory: string): Promise<string[]> {
  const store = levelStore({ directory: join(dataDirectory, "documents") });
  await store.open();
  const logs: string[] = [];
  for await (const { log } of store.read()) logs.push(log);
  await store.close();
  return logs;
}

describe.skipIf(skipWithout(capabilities.mounts))("the first start on the latest release's data", () => {
  it.each(["before-upgrade.new", "devices.json"])(
    "is repeated from the old files after a kill as it writes %s",
    async (name) => {
      const options = unpack(cleanup.temporaryDirectory());
      const oldFiles = oldFilesIn(options.dataDirectory);
      const watcher = watch(
        options.dataDirectory,
        (_event, changed) => changed === name && peer.signal("SIGKILL"),
      );
      const peer = cleanup.peer(new PeerProcess(options));
      await peer.ended().finally(() => watcher.close());
      await expectMigration(options, oldFiles);
    },
  );

  it("is repeated from the old files after a kill as it rewrites the documents", async () => {
    const options = unpack(cleanup.temporaryDirectory());
    const oldFiles = oldFilesIn(options.dataDirectory);
    // The store's marker is deleted after its old database, and before the new one is written.
    const watcher = watch(
      join(options.dataDirectory, "documents"),
      (_event, changed) => changed === "format.json" && peer.signal("SIGKILL"),
    );
    const peer = cleanup.peer(new PeerProcess(options));
    await peer.ended().finally(() => watcher.close());
    await (await expectMigration(options, oldFiles)).kill("SIGTERM");
    const migrated = await logsIn(options.dataDirectory);
    expect(migrated.filter((log) => log.startsWith("node/"))).toHaveLength(2);
  });

  it("asks for --recover if the documents are damaged, and then sets them aside", async () => {
    const options = unpack(cleanup.temporaryDirectory());
    const { dataDirectory } = options;
    for (const path of globSync(join(dataDirectory, "documents/level/*.{ldb,log}"))) truncateSync(path, 20);

    const refused = cleanup.peer(new PeerProcess(options));
    expect(await refused.ended()).toBe(1);
    expect(refused.log).toContain("Start once with --recover");

    cleanup.peer(await PeerProcess.start({ ...options, flags: [...options.flags, "--recover"] }));
    expect(globSync("documents.damaged-*", { cwd: dataDirectory })).toHaveLength(1);
  });

  it.each([
    ["is full", 0],
    ["fills up during the copy", 5 * MIB],
  ])("succeeds once there is room, if the disk %s", async (_when, freeBytes) => {
    const disk = mountSmallDisk(64);
    cleanup.add(() => disk.remove());
    const options = unpack(disk.path);
    const oldFiles = oldFilesIn(disk.path);
    appendFileSync(join(disk.path, "accepted-signatures"), "\n".repeat(6 * MIB));
    const { bfree, bsize } = statfsSync(disk.path);
    writeFileSync(join(disk.path, "filler"), Buffer.alloc(bfree * bsize - freeBytes));

    const refused = cleanup.peer(new PeerProcess(options));
    expect(await refused.ended()).toBe(1);
    expect(refused.log).toContain("is intact, but could not be migrated to this version: its disk is full");
    expect(oldFilesIn(disk.path)).toEqual(oldFiles);
    expect(existsSync(join(disk.path, "before-upgrade.new"))).toBe(false);

    rmSync(join(disk.path, "filler"));
    await expectMigration(options, oldFiles);
  });
});
