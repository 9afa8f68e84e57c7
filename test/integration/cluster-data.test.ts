// Features: apps, backups, deployments
// Backups of the data of apps in clusters, with real restic and a real keeper. The root tasks run in this process.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import files from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { Readable } from "node:stream";
import { memoryCollection } from "@pi-controller/document/simulated";
import { silentLogger, systemClock, systemRandom, ulidFactory } from "@pi-controller/runtime";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Keeper } from "../../packages/features/apps/src/backup/keeper.ts";
import {
  ClusterBackups,
  type ClusterBackupsComponents,
} from "../../packages/features/apps/src/cluster-data/cluster-backups.ts";
import type { DataDestination } from "../../packages/features/apps/src/cluster-data/port.ts";
import type { RepositoryReport } from "../../packages/features/apps/src/records.ts";
import { type ClusterPlaces, clusterTasks } from "../../packages/features/apps/src/root/cluster-data.ts";
import { taskInput } from "../../packages/features/apps/src/root/inputs.ts";
import type { TaskContext } from "../../packages/features/apps/src/root/task-context.ts";
import { folderData, temporaryFolder } from "../../packages/features/apps/src/testing/folder-data.ts";
import { TransferListener } from "../../packages/features/apps/src/transfer/listener.ts";
import { backupStorage } from "../../packages/features/backups/src/backup-storage.ts";
import { newAgeKey } from "../../packages/features/backups/src/format/age.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { findProgram } from "../support/find-program.ts";

const [NODE, KEEPER, OLD] = [sampleNodeId(1), sampleNodeId(2), sampleNodeId(3)];
const POD = "0a1b2c3d-1111-4222-8333-444455556666";
const clock = systemClock();
const newId = ulidFactory({ clock, random: systemRandom() });
const { signal } = new AbortController();
const dataSet = {
  name: "kuma",
  revision: 2,
  policy: { keeper: null, target: null, everyHours: 24, keep: 2 },
};
const source = { pod: POD, volumes: [{ name: "data", folder: "pvc-1" }] };

/** Runs the root tasks on temporary folders, for a pod that writes its last row as it is frozen. */
function startTasks() {
  const pod = { isFrozen: false, isReplaced: false };
  const volumes = temporaryFolder();
  mkdirSync(join(volumes, "pvc-1"));
  const proc = temporaryFolder();
  mkdirSync(join(proc, "self"));
  writeFileSync(join(proc, "self/mountinfo"), "");
  const places: ClusterPlaces = {
    volumes,
    work: temporaryFolder(),
    proc,
    secrets: () => temporaryFolder(),
    freezerOf: () => ({
      async freeze() {
        pod.isFrozen = true;
        writeFileSync(join(volumes, "pvc-1/rows"), "last");
      },
      async thaw() {
        pod.isFrozen = false;
        return !pod.isReplaced;
      },
    }),
  };
  const local = folderData().access;
  // Root's own PATH has only the system's folders.
  const found = (word: string) => (word === "restic" ? (findProgram(word) ?? word) : word);
  const access: TaskContext["access"] = {
    ...local,
    run: (program, args, options) =>
      program === "restic"
        ? local.run("env", [found(program), ...args], options)
        : local.run(program, args.map(found), options),
  };
  const runTask = (input: unknown) => {
    const { id, task } = taskInput.parse({ id: newId(), task: input });
    const context = { access, clock, id, signal, progress: async () => undefined };
    if (task.kind === "cluster-backup") return clusterTasks[task.kind](context, task, places);
    if (task.kind === "cluster-trial") return clusterTasks[task.kind](context, task, places);
    if (task.kind === "cluster-restore") return clusterTasks[task.kind](context, task, places);
    throw new Error(`Unexpected task ${task.kind}`);
  };
  return { pod, volumes, runTask: runTask as ClusterBackupsComponents["runTask"] };
}

async function start() {
  const [kit, folder] = [await newAgeKey(), temporaryFolder()];
  const transfers = new TransferListener({ clock, logger: silentLogger }, { port: 0, address: "127.0.0.1" });
  onTestFinished(() => transfers.stop());
  const reports = memoryCollection<RepositoryReport>();
  const keeper = new Keeper(
    {
      ...{ self: KEEPER, transfers, reports, recordOf: () => undefined },
      passwords: new Map<string, string>(),
      backups: {
        ...backupStorage({} as Parameters<typeof backupStorage>[0]),
        kitRecipient: async () => kit.recipient,
      },
    },
    { folder },
  );
  const listed = () =>
    reports
      .all()
      .flatMap(({ backups, id, target, writer }) =>
        backups.map((each) => ({ ...each, repository: id, keeper: KEEPER, target, writer })),
      );
  const tasks = startTasks();
  const backups = new ClusterBackups({
    ...{
      clock,
      transfers,
      keeper,
      now: Date.now,
      trust: { clock: { isKnown: () => true } },
      timeZone: () => undefined,
      backupsOf: listed,
      substitutes: () => [NODE, OLD, KEEPER],
      runTask: tasks.runTask,
    },
    nodes: { self: NODE, all: () => [NODE, KEEPER, OLD], nameOf: (node) => node, isAlive: () => true },
    keepers: {
      close: (_, input) => keeper.close(input),
      openShared: (node, name) =>
        node === KEEPER
          ? keeper.openShared({ app: name, target: null, writer: NODE }, newId())
          : Promise.reject(new MeshError("UNIMPLEMENTED", "Unknown method")),
    },
  });
  const restore = async (destination: DataDestination) => {
    const { id: snapshot = "", repository = "" } = listed()[0] ?? {};
    const loan = await backups.lend(repository);
    await backups.restore({ name: dataSet.name, keeper: KEEPER, loan, snapshot }, destination, signal);
  };
  const extractWithKit = (): string => {
    const [key, target] = [join(temporaryFolder(), "key"), temporaryFolder()];
    writeFileSync(key, kit.identity);
    const password = `--password-command=age -d -i ${key} password.age`;
    execFileSync(
      "restic",
      ["--no-cache", "-r", ".", password, "restore", "latest", "--tag=complete", `--target=${target}`],
      {
        cwd: join(folder, "apps", dataSet.name, reports.all()[0]?.id ?? ""),
      },
    );
    return target;
  };
  return { ...tasks, backups, keeper, listed, restore, extractWithKit };
}

it("gives each node its own repository and password for the same data", async () => {
  const { keeper } = await start();
  const open = (writer: string) => keeper.openShared({ app: dataSet.name, target: null, writer }, newId());
  const own = await open(NODE);
  const other = await open(OLD);
  expect(other.id).not.toBe(own.id);
  expect(other.password).not.toBe(own.password);
  expect(await open(NODE)).toMatchObject({ id: own.id, password: own.password });
});

describe.skipIf(skipWithout(capabilities.restic))(
  "a backup of data in a cluster",
  { timeout: 300_000 },
  () => {
    it("restores volumes as they were while the pod was frozen, beside the current ones", async () => {
      const { backups, extractWithKit, listed, pod, restore, volumes } = await start();
      const read = (path: string) => readFileSync(join(volumes, path), "utf8");
      chmodSync(join(volumes, "pvc-1"), 0o710);
      await backups.backUp(dataSet, source, { signal });
      expect(pod.isFrozen).toBe(false);
      expect(listed()).toMatchObject([{ revision: 2, testedAt: expect.any(String) }]);
      expect(readFileSync(join(extractWithKit(), volumes, "pvc-1/rows"), "utf8")).toBe("last");

      writeFileSync(join(volumes, "pvc-1/rows"), "current");
      await restore({
        volumes: [
          { name: "data", folder: "restored" },
          { name: "data", folder: "pvc-1" },
          { name: "added", folder: "empty" },
        ],
      });
      expect([read("restored/rows"), read("pvc-1/rows")]).toEqual(["last", "current"]);
      expect(statSync(join(volumes, "restored")).mode & 0o777).toBe(0o710);
      expect(readdirSync(join(volumes, "empty"))).toEqual([]);
    });

    it("replaces the files of a volume that belongs to no app, and keeps the current ones", async () => {
      const { backups, restore, volumes } = await start();
      const [volume, restoreId] = [`pvc-${POD}`, newId()];
      const folder = `${volume}_default_notes`;
      mkdirSync(join(volumes, folder), { mode: 0o710 });
      writeFileSync(join(volumes, folder, "note"), "saved");
      await backups.backUp(dataSet, { volume, pods: [POD] }, { signal });
      writeFileSync(join(volumes, folder, "note"), "current");
      await restore({ volume, restoreId });
      const read = (parent: string) => readFileSync(join(volumes, parent, folder, "note"), "utf8");
      expect([read("."), read(`before-restore-${restoreId}`)]).toEqual(["saved", "current"]);
      expect(statSync(join(volumes, folder)).mode & 0o777).toBe(0o710);
    });

    it("is not restored into the tenth of the disk that keeps K3s from evicting pods", async () => {
      const { backups, restore } = await start();
      await backups.backUp(dataSet, source, { signal });
      const disk = Object.assign(await files.statfs("/"), { bsize: 1e9, blocks: 100, bavail: 9 });
      const statfs = vi.spyOn(files, "statfs").mockResolvedValue(disk);
      syncBuiltinESMExports();
      onTestFinished(() => {
        statfs.mockRestore();
        syncBuiltinESMExports();
      });
      await expect(restore({ volumes: [{ name: "data", folder: "restored" }] })).rejects.toThrow(
        "Kubernetes",
      );
    });

    it("does not count if the pod was replaced meanwhile", async () => {
      const { backups, listed, pod } = await start();
      pod.isReplaced = true;
      await expect(backups.backUp(dataSet, source, { signal })).rejects.toThrow("replaced during the backup");
      expect([pod.isFrozen, listed()]).toEqual([false, []]);
    });

    it("keeps the last backup of objects that have vanished, until it is released", async () => {
      const { backups, listed } = await start();
      const newestOnly = { ...dataSet, policy: { ...dataSet.policy, keep: 1 } };
      const backUp = (lines: string[], releaseLastGood?: boolean) =>
        backups.backUp(newestOnly, { objects: Readable.from(lines) }, { releaseLastGood, signal });
      await backUp(["only object"]);
      const good = listed()[0]?.id;
      await expect(backUp([])).rejects.toThrow("has vanished");
      await expect(backUp([])).rejects.toThrow("has vanished");
      expect([listed()[0], listed().at(-1)]).toMatchObject([{ lastGood: good }, { id: good }]);
      await backUp([], true);
      await backUp([]);
      expect(listed().map(({ id }) => id)).not.toContain(good);
    });

    it("restores objects, and ignores an export that broke off", async () => {
      const { backups, listed, restore } = await start();
      const lines = ["first", "é\u2028".repeat(300_000), "last"];
      async function* exported(failure?: MeshError) {
        yield* lines;
        if (failure !== undefined) throw failure;
      }
      await backups.backUp(dataSet, { objects: exported() }, { signal });
      const objects = exported(new MeshError("UNAVAILABLE", "The store has no primary"));
      await expect(backups.backUp(dataSet, { objects }, { signal })).rejects.toThrow("has no primary");
      expect(listed()).toHaveLength(1);

      let restored: unknown[] = [];
      await restore({
        objects: async (received) => void (restored = await Readable.from(received).toArray()),
      });
      expect(restored).toEqual(lines);
    });
  },
);
