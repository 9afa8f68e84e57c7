// Features: apps, backups
// Restores with the real restic, from a repository in a local folder.
import { execFile } from "node:child_process";
import { readdirSync, readlinkSync, rmSync, statSync, symlinkSync, truncateSync } from "node:fs";
import { Readable } from "node:stream";
import { promisify } from "node:util";
import { systemClock, systemRandom, ulidFactory } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { activate } from "../../packages/features/apps/src/root/activation.ts";
import { canRestoreHoles, type Restic } from "../../packages/features/apps/src/root/restic.ts";
import { extractPart, openBackup } from "../../packages/features/apps/src/root/snapshot-contents.ts";
import { listFiles, restoreFile } from "../../packages/features/apps/src/root/snapshot-files.ts";
import { backUp, restore } from "../../packages/features/apps/src/root/snapshots.ts";
import {
  type FolderData,
  folderData,
  temporaryFolder,
} from "../../packages/features/apps/src/testing/folder-data.ts";
import { capabilities, skipWithout } from "../capabilities.ts";

const clock = systemClock();
const newId = ulidFactory({ clock, random: systemRandom() });
const newLabel = () => ({ id: newId(), reason: "restore", at: new Date().toISOString() }) as const;

function localRestic(): Restic {
  const env = { PATH: process.env["PATH"], RESTIC_REPOSITORY: temporaryFolder(), RESTIC_PASSWORD: "test" };
  return async (args, { read } = {}) => {
    const { stdout } = await promisify(execFile)("restic", ["--no-cache", "--quiet", ...args], { env });
    await read?.(Readable.from([stdout]));
    return stdout;
  };
}

async function backedUp(data: FolderData): Promise<{ restic: Restic; snapshot: string }> {
  const restic = localRestic();
  await data.stop();
  const request = { app: "wiki", isNew: true, keep: 1, node: "a", revision: 1, record: null, bundle: null };
  return { restic, snapshot: (await backUp({ clock, data, restic }, request)).backups[0]?.id ?? "" };
}

describe.skipIf(skipWithout(capabilities.restic))("a snapshot of an app", () => {
  it("can be restored if it has the oldest layout", async () => {
    const [data, restic, label] = [folderData({ "volumes/db/rows": "old" }), localRestic(), newLabel()];
    const parts = await data.parts();
    data.write("backup.json", JSON.stringify({ record: null, bundle: null, parts }));
    await restic(["init"]);
    await restic([
      "backup",
      "--tag=complete,node=a,revision=1,bytes=16384",
      data.pathOf("backup.json"),
      ...parts.map(({ path }) => path),
    ]);
    data.write("volumes/db/rows", "new");
    await restore(data, restic, undefined, label);
    await activate(data, { kept: label.id, setAside: newLabel() });
    expect(data.read("volumes/db/rows")).toBe("old");
  });

  it("does not stage a mount's files with the folder around it", async () => {
    const data = folderData({ "project/disk [1]/photo": "1", "project/cache/page": "2" });
    const project = { name: "project", path: data.pathOf("project"), excluded: ["disk [1]", "cache"] };
    const disk = { name: "project/disk [1]", path: data.pathOf("project/disk [1]") };
    const { restic, snapshot: id } = await backedUp({ ...data, parts: async () => [project, disk] });
    expect(readdirSync(await extractPart(restic, { id, part: project }, temporaryFolder()))).toEqual([
      "compose.yaml",
    ]);
    expect(readdirSync(await extractPart(restic, { id, part: disk }, temporaryFolder()))).toEqual(["photo"]);
    expect(await restic(["ls", id])).not.toContain("project/cache");
  });

  it("lists a large folder in pages", async () => {
    const paths = Array.from({ length: 201 }, (_, index) => `volumes/db/files/${100 + index}`);
    const data = folderData(Object.fromEntries(paths.map((path) => [path, ""])));
    const { restic, snapshot } = await backedUp(data);
    const list = (offset: number) => listFiles(data, restic, { snapshot, path: "volumes/db/files", offset });
    const first = await list(0);
    const second = await list(first.nextOffset ?? 0);
    expect([...first.items, ...second.items].map(({ path }) => path)).toEqual(paths);
    expect(second.nextOffset).toBeNull();
  });

  it("gives back only the named file, even if its name looks like a pattern", async () => {
    const data = folderData({ "project/album/*, é": "1", "project/album/other, é": "2" });
    const { restic, snapshot } = await backedUp(data);
    rmSync(data.pathOf("project/album"), { recursive: true });
    await expect(restoreFile(data, restic, { snapshot, path: "project/album/o*" })).rejects.toMatchObject({
      code: "NOT_FOUND",
    });
    await restoreFile(data, restic, { snapshot, path: "project/album/*, é" });
    expect(readdirSync(data.pathOf("project/album"))).toEqual(["*, é"]);
  });

  it("gives back links whose targets are not UTF-8, with the whole app and with one folder", async () => {
    const [data, label] = [folderData({ "volumes/db/album/photo": "1" }), newLabel()];
    const link = Buffer.from(data.pathOf("volumes/db/album/caf\xe9"), "latin1");
    const pointTo = (target: string): void => {
      rmSync(link, { force: true });
      symlinkSync(Buffer.from(target, "latin1"), link);
    };
    pointTo("../th\xe9\xa0");
    const { restic, snapshot } = await backedUp(data);
    pointTo("../th\xe8\xa0");
    await restoreFile(data, restic, { snapshot, path: "volumes/db/album" });
    expect(readlinkSync(link, "latin1")).toBe("../th\xe9\xa0");
    pointTo("elsewhere");
    await restore(data, restic, undefined, label);
    await activate(data, { kept: label.id, setAside: newLabel() });
    expect(readlinkSync(link, "latin1")).toBe("../th\xe9\xa0");
  });

  it("takes no more room for a sparse file than a restore asks for", async () => {
    const data = folderData({ "volumes/vm/disk.img": "start" });
    truncateSync(data.pathOf("volumes/vm/disk.img"), 50e6);
    const { restic, snapshot: id } = await backedUp(data);
    const size = (await openBackup(data, restic, id)).backup.sizes.at(-1) ?? expect.unreachable();
    const folder = await extractPart(
      restic,
      { id, part: { name: size.part, path: data.pathOf(size.part) } },
      temporaryFolder(),
    );
    const asked = (await canRestoreHoles(restic)) ? size.bytes : size.fullBytes;
    expect(statSync(`${folder}/disk.img`).blocks * 512).toBeLessThan(asked + 1e6);
  });
});
