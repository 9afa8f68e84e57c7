// Features: apps, backups
import { execFileSync } from "node:child_process";
import { hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import {
  chmodSync,
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { memoryCollection } from "@pi-controller/document/simulated";
import { stateIn } from "@pi-controller/feature/state";
import { silentLogger, systemClock, systemRandom, ulidFactory } from "@pi-controller/runtime";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  AppBackups,
  type AppBackupsComponents,
} from "../../packages/features/apps/src/backup/app-backups.ts";
import { Keeper } from "../../packages/features/apps/src/backup/keeper.ts";
import { type Bundle, bundleDigest } from "../../packages/features/apps/src/bundle.ts";
import { manifest } from "../../packages/features/apps/src/manifest.ts";
import type { BackupsPort } from "../../packages/features/apps/src/ports.ts";
import { appRecordSchema, type RepositoryReport } from "../../packages/features/apps/src/records.ts";
import { activate } from "../../packages/features/apps/src/root/activation.ts";
import { withRestic } from "../../packages/features/apps/src/root/restic.ts";
import { backUp, restore, tryRestore } from "../../packages/features/apps/src/root/snapshots.ts";
import type { TaskOf } from "../../packages/features/apps/src/root/task-context.ts";
import { DiskSite } from "../../packages/features/apps/src/testing/disk-site.ts";
import {
  type FolderData,
  folderData,
  temporaryFolder,
} from "../../packages/features/apps/src/testing/folder-data.ts";
import { reach, requestTo } from "../../packages/features/apps/src/transfer/client.ts";
import { TransferListener } from "../../packages/features/apps/src/transfer/listener.ts";
import type { Offer } from "../../packages/features/apps/src/transfer/transfers.ts";
import { backupStorage } from "../../packages/features/backups/src/backup-storage.ts";
import { newAgeKey } from "../../packages/features/backups/src/format/age.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { findProgram } from "../support/find-program.ts";

const [NODE, KEEPER] = [sampleNodeId(1), sampleNodeId(2)];
const clock = systemClock();
const newId = ulidFactory({ clock, random: systemRandom() });
const { signal } = new AbortController();
const vault = { seal: (text: string) => text, open: (text: string) => text };
const bundle: Bundle = {
  salt: "0".repeat(32),
  composeFiles: ["compose.yaml"],
  profiles: [],
  files: [],
  authority: null,
  domain: null,
};
const record = appRecordSchema.parse({
  ...{
    name: "wiki",
    version: 1,
    state: "running",
    previous: null,
    labels: null,
    isNameless: false,
    waitSeconds: 300,
    signature: "",
  },
  revision: {
    number: 3,
    digest: bundleDigest(bundle),
    at: new Date().toISOString(),
    web: null,
    domain: null,
    isCertified: false,
  },
  instances: [{ node: NODE, copy: newId() }],
  backup: { keeper: KEEPER, target: null, everyHours: 24, keep: 1 },
});
const labelOf = (id: string) => ({ id, reason: "restore", at: new Date().toISOString() }) as const;

/** @param folder the backups of an earlier keeper */
async function startKeeper(folder = temporaryFolder()) {
  const world = { kit: await newAgeKey(), freeBytes: Number.POSITIVE_INFINITY };
  const real = backupStorage({} as Parameters<typeof backupStorage>[0]);
  const backups: BackupsPort = {
    ...real,
    kitRecipient: () => world.kit.recipient,
    async openFolder(path) {
      const storage = await real.openFolder(path);
      const full = new MeshError("RESOURCE_EXHAUSTED", "The drive is full");
      return {
        ...storage,
        async write(name, content) {
          if (name.includes("/data/") && content.length > world.freeBytes) throw full;
          world.freeBytes -= content.length;
          await storage.write(name, content);
        },
      };
    },
  };
  const transfers = new TransferListener({ clock, logger: silentLogger }, { port: 0, address: "127.0.0.1" });
  onTestFinished(() => transfers.stop());
  const reports = memoryCollection<RepositoryReport>();
  const keeper = new Keeper(
    {
      self: KEEPER,
      passwords: new Map<string, string>(),
      backups,
      transfers,
      reports,
      recordOf: () => record,
    },
    { folder },
  );
  return {
    folder,
    keeper,
    reports,
    world,
    repository: () => join(folder, "apps", "wiki", reports.all()[0]?.id ?? ""),
  };
}

/** An app's node, whose tasks run in this process. */
function startNode(keeper: Keeper, data: FolderData, stateFolder = temporaryFolder()): AppBackups {
  const access: FolderData["access"] = {
    ...data.access,
    // Root's own PATH has only the system's folders.
    run: (program, args, options) =>
      data.access.run(
        program,
        args.map((word) => (word === "restic" ? (findProgram(word) ?? word) : word)),
        options,
      ),
  };
  const runTask = (task: TaskOf<"backup" | "restore" | "trial">) =>
    withRestic<unknown>(
      access,
      { repository: task.repository, secrets: temporaryFolder(), signal },
      (restic) => {
        if (task.kind === "backup") return backUp({ clock, data, restic }, task);
        if (task.kind === "trial") return tryRestore(data, restic, task.snapshot);
        return restore(data, restic, task.snapshot, labelOf(task.kept));
      },
    );
  return new AppBackups({
    state: stateIn(stateFolder, manifest, { logger: silentLogger, vault }),
    ...{ self: NODE, now: Date.now, newId, transfers: { reach }, onOutcome: () => {} },
    keepers: { open: (_, input) => keeper.open(input, NODE), close: (_, input) => keeper.close(input) },
    runTask: runTask as AppBackupsComponents["runTask"],
    bundleOf: async () => bundle,
  });
}

describe.skipIf(skipWithout(capabilities.restic))("an app's backup", { timeout: 300_000 }, () => {
  it.skipIf(skipWithout(capabilities.mounts))("counts although the peer's own disk is full", async () => {
    const { keeper, reports } = await startKeeper();
    const card = new DiskSite().addDisk(undefined, 1);
    const node = startNode(keeper, folderData({ "volumes/db/rows": "first" }), card);
    await node.backUp(record, { signal });
    expect(() => writeFileSync(join(card, "filler"), Buffer.alloc(2e6))).toThrow("ENOSPC");
    reports.put = () => Promise.reject(new MeshError("RESOURCE_EXHAUSTED", "The disk is full"));
    await node.backUp({ ...record, version: 2 }, { signal });
    expect(node.lastBackup(record)?.version).toBe(2);
  });

  it("contains the stopped app's data, and can be opened with only the emergency kit", async () => {
    const { folder, keeper, reports, repository, world } = await startKeeper();
    const data = folderData({ "volumes/db/rows": "first" });
    const large = randomBytes(5e6);
    data.write("project/large", large);
    chmodSync(data.pathOf("volumes/db"), 0o700);
    const stop = () => data.stop().then(() => data.write("volumes/db/rows", "flushed"));
    const node = startNode(keeper, { ...data, stop });
    await node.backUp(record, { signal });
    expect(data.calls).toEqual(["stop", "resume"]);
    expect(reports.all()).toMatchObject([
      { backups: [{ node: NODE, revision: 3, testedAt: expect.any(String) }] },
    ]);

    world.kit = await newAgeKey();
    await keeper.reencryptForKit();
    const [key, target] = [join(temporaryFolder(), "key"), temporaryFolder()];
    writeFileSync(key, world.kit.identity);
    const password = `--password-command=age --decrypt -i ${key} ${repository()}/password.age`;
    execFileSync("restic", [
      "--no-cache",
      `--repo=${repository()}`,
      password,
      "restore",
      "latest",
      "--tag=complete",
      `--target=${target}`,
    ]);
    expect(readFileSync(target + data.pathOf("volumes/db/rows"), "utf8")).toBe("flushed");

    // Both nodes are lost, and only the drive is left.
    const successor = (await startKeeper(folder)).keeper;
    await expect(successor.adopt("wiki", null, (await newAgeKey()).identity)).rejects.toThrow(
      "another emergency kit",
    );
    const [found] = await successor.adopt("wiki", null, world.kit.identity);
    expect(found?.backups).toEqual(reports.all()[0]?.backups);
    for (const { path } of await data.parts()) rmSync(path, { recursive: true });
    const request = { app: "wiki", keeper: KEEPER, snapshot: undefined, kept: newId() };
    const loan = await successor.lend(found?.id ?? "");
    expect(await startNode(successor, data).restore({ ...request, loan }, signal)).toMatchObject({
      record,
      bundle,
    });
    await activate(data, { kept: request.kept, setAside: labelOf(newId()) });
    expect(data.read("volumes/db/rows")).toBe("flushed");
    expect(large.equals(readFileSync(data.pathOf("project/large")))).toBe(true);
    expect(statSync(data.pathOf("volumes/db")).mode & 0o777).toBe(0o700);
  });

  it("starts the app again after a failure, and later clears stale locks and old snapshots", async () => {
    const { keeper, reports, repository } = await startKeeper();
    const data = folderData();
    let isFailing = true;
    const stop = () =>
      data.stop().then(() => (isFailing ? Promise.reject(new Error("Docker hangs")) : undefined));
    const node = startNode(keeper, { ...data, stop });
    await expect(node.backUp(record, { signal })).rejects.toThrow("Docker hangs");
    expect(data.calls).toEqual(["stop", "resume"]);
    expect(reports.all()[0]?.backups).toEqual([]);
    isFailing = false;
    writeFileSync(join(repository(), "locks", "a".repeat(64)), "left by a power cut");
    await node.backUp(record, { signal });
    data.write("project/added", "later");
    await node.backUp(record, { signal });
    const first = reports.all()[0]?.backups.at(-1)?.id;
    await node.backUp(record, { signal });
    const ids = reports.all()[0]?.backups.map(({ id }) => id) ?? [];
    expect(ids).not.toContain(first);
    const files = readdirSync(join(repository(), "snapshots"));
    expect(files.map((file) => file.slice(0, 12)).toSorted()).toEqual(ids.toSorted());
  });

  it("leaves nothing on a keeper on which it does not fit", async () => {
    const { keeper, repository, world } = await startKeeper();
    const data = folderData();
    data.write("project/video", randomBytes(40e6));
    world.freeBytes = 20e6;
    await expect(startNode(keeper, data).backUp(record, { signal })).rejects.toThrow("The drive is full");
    expect(world.freeBytes).toBeLessThan(15e6);
    expect(globSync(join(repository(), "data/*/*"))).toEqual([]);
  });

  it("outlives newer ones from which data has vanished, until the owner accepts the loss", async () => {
    const { keeper, reports } = await startKeeper();
    const data = folderData({ "project/photos/wedding": "1" });
    await data.stop();
    const node = startNode(keeper, data);
    await node.backUp(record, { signal });
    const id = reports.all()[0]?.backups[0]?.id;
    rmSync(data.pathOf("project/photos/wedding"));
    await node.backUp(record, { signal });
    await node.backUp(record, { signal });
    const listed = () => reports.all()[0]?.backups ?? [];
    expect([listed()[0], listed().at(-1)]).toMatchObject([{ lastGood: id }, { id }]);
    await node.backUp(record, { signal, releaseLastGood: true });
    await node.backUp(record, { signal });
    expect(listed().map((each) => each.id)).not.toContain(id);
  });

  it("fails its trial restore if the keeper's disk has damaged it", async () => {
    const { keeper, repository } = await startKeeper();
    const data = folderData();
    data.write("project/large", randomBytes(1e6));
    await data.stop();
    const node = startNode(keeper, data);
    await node.backUp(record, { signal });
    const pack = globSync(join(repository(), "data/*/*")).find((path) => statSync(path).size > 1e6) ?? "";
    writeFileSync(pack, readFileSync(pack).fill(0, 1_000, 2_000));
    await expect(node.backUp(record, { signal, test: true })).rejects.toThrow("its trial restore failed");
    expect(data.calls).toEqual(["stop"]);
  });
});

describe("a keeper", () => {
  const request = { app: "wiki", id: newId(), password: "p".repeat(43) };
  const content = Buffer.from("pack");
  const pack = `/data/${hash("sha256", content)}`;

  async function send(
    offer: Offer,
    method: string,
    path: string,
    body?: Buffer,
  ): Promise<number | undefined> {
    const sent = requestTo(await reach(offer, signal), { method, path }).end(body);
    return ((await once(sent, "response")) as [IncomingMessage])[0].resume().statusCode;
  }

  it("serves only the app's own node, and only with the repository's password", async () => {
    const { keeper } = await startKeeper();
    const denied = { code: "PERMISSION_DENIED" };
    await expect(keeper.open(request, sampleNodeId(3))).rejects.toMatchObject(denied);
    await keeper.open(request, NODE);
    await expect(keeper.open({ ...request, password: "q".repeat(43) }, NODE)).rejects.toMatchObject(denied);
  });

  it("stores only intact files of a repository", async () => {
    const { keeper } = await startKeeper();
    const { offer } = await keeper.open(request, NODE);
    expect(await send(offer, "POST", pack, Buffer.from("damaged"))).toBe(400);
    expect(await send(offer, "HEAD", pack)).toBe(404);
    for (const path of ["/password.age", "/keys/../password.age"])
      expect(await send(offer, "DELETE", path)).toBe(404);
  });

  it("lets a restore only read, and holds off backups meanwhile", async () => {
    const { keeper, repository } = await startKeeper();
    await send((await keeper.open(request, NODE)).offer, "POST", "/config", content);
    const { offer } = await keeper.lend(request.id);
    expect([await send(offer, "GET", "/config"), await send(offer, "DELETE", "/config")]).toEqual([200, 403]);
    await expect(keeper.open(request, NODE)).rejects.toMatchObject({ code: "ABORTED" });
    const config = join(repository(), "config");
    await keeper.remove(request.id);
    expect(existsSync(config)).toBe(false);
  });

  it("says why it could not store a file", async () => {
    const { keeper, world } = await startKeeper();
    const { offer } = await keeper.open(request, NODE);
    world.freeBytes = 0;
    expect(await send(offer, "POST", pack, content)).toBe(403);
    expect(await keeper.close({ id: request.id, token: offer.token, backups: null })).toEqual({
      problem: "The drive is full",
    });
  });
});
