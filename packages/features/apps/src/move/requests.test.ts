// Which moves and restores are refused, and which backup a restore takes.

import { refusal } from "@pi-controller/feature/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { listAppBackups, moveApp, restoreApp, stopApp } from "../contract/index.ts";
import { repositoriesCollection } from "../records.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";
import { KIT_KEY } from "../testing/app-ports.ts";

const on = (node: string) => ({ ...WIKI, node: idOf(node) });

async function stoppedAfterBackup(): Promise<AppMesh> {
  const mesh = await AppMesh.withWiki();
  await mesh.backUp();
  await mesh.call(stopApp, WIKI);
  return mesh;
}

it("refuses a move to the app's own node", async () => {
  await expect((await AppMesh.withWiki()).call(moveApp, on("a"))).rejects.toThrow(
    refusal("FAILED_PRECONDITION", "already on a"),
  );
});

it("refuses a move to a node that is down, or of data that cannot be measured", async () => {
  const mesh = await AppMesh.withWiki();
  mesh.powerOff("c");
  await expect(mesh.call(moveApp, on("c"))).rejects.toThrow(refusal("FAILED_PRECONDITION", "c is down"));
  mesh.machine("a").failures.set("inspectAppMounts", new MeshError("UNAVAILABLE", "The disk hangs"));
  await expect(mesh.call(moveApp, on("b"))).rejects.toThrow("The disk hangs");
});

it("keeps the current revision when it restores a backup of that revision", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.up({ files: wikiFiles("2") });
  await mesh.backUp();
  await mesh.succeed(restoreApp, on("a"));
  expect(mesh.record()?.revision.number).toBe(2);
});

it("restores the repository's newest backup, even if its keeper has not listed it", async () => {
  const mesh = await AppMesh.withWiki();
  await mesh.backUp();
  const reports = mesh.node("c").documents.own.collection(repositoriesCollection);
  const outdated = reports.all();
  const newest = await mesh.backUp();
  await mesh.call(stopApp, WIKI);
  for (const report of outdated) await reports.put(report.id, report);
  await mesh.succeed(restoreApp, on("b"));
  expect(mesh.data("b").slice(0, newest.length)).toEqual(newest);
});

it("names what is wrong with a restore's source", async () => {
  const mesh = await stoppedAfterBackup();
  const kept = "0".repeat(26);
  for (const [source, field] of [
    [{ kept, backup: "00000000" }, "kept"],
    [{ kept, key: KIT_KEY }, "kept"],
    [{ target: "nas" }, "key"],
    [{ target: "nas", key: KIT_KEY }, "target"],
  ] as const)
    await expect(mesh.call(restoreApp, { ...on("b"), ...source })).rejects.toMatchObject({
      message: expect.stringMatching(/^Invalid restore: ./),
      details: { fields: [{ field }] },
    });
  await expect(mesh.call(restoreApp, { ...on("b"), kept })).rejects.toThrow(
    refusal("NOT_FOUND", "b has no kept data"),
  );
  await expect(mesh.call(restoreApp, { ...on("b"), backup: "00000000" })).rejects.toThrow(
    refusal("NOT_FOUND", "no backup 00000000"),
  );
});

it("refuses a restore that a node cannot serve", async () => {
  const mesh = await stoppedAfterBackup();
  mesh.machine("b").isAllowed = false;
  mesh.powerOff("c");
  await expect(mesh.call(restoreApp, on("b"))).rejects.toThrow(refusal("FAILED_PRECONDITION", "b: "));
  await expect(mesh.call(restoreApp, on("a"))).rejects.toThrow(/c, which keeps that backup, is down$/);
});

it.each(["volume", "host", "external"] as const)(
  "restores without a mount (%s) that the backup lacks only when told to",
  async (kind) => {
    const mesh = await stoppedAfterBackup();
    mesh.machine("b").mounts.set("data", { kind, uses: kind === "volume" ? [] : ["backup"], isEmpty: true });
    expect((await mesh.operate(restoreApp, on("b"))).problem?.message).toContain(
      "has data in data, which is not in the backup",
    );
    expect(mesh.kept("b")).toEqual([]);
    await mesh.succeed(restoreApp, { ...on("b"), withoutHostData: true });
  },
);

it("restores with a newer image if the registry has deleted the backup's", async () => {
  const mesh = await stoppedAfterBackup();
  const [newer, old] = [mesh.world.push("wiki:1"), mesh.data("a")[0]?.image];
  mesh.world.registry.delete(`wiki@${old?.digest}`);
  await mesh.succeed(restoreApp, on("b"));
  expect(mesh.data("b").at(-1)?.image).toBe(newer);
});

it("restores with no newer image merely because one download has failed", async () => {
  const mesh = await stoppedAfterBackup();
  const old = mesh.data("a")[0]?.image;
  mesh.world.push("wiki:1");
  const { failures } = mesh.machine("b");
  failures.set("pull", new MeshError("UNAVAILABLE", "The connection was reset"));
  // Only the first pull fails, and the step is retried.
  vi.spyOn(failures, "get").mockImplementation((kind) => {
    const failure = new Map(failures).get(kind);
    failures.delete(kind);
    return failure;
  });
  await mesh.succeed(restoreApp, on("b"));
  expect([failures.size, mesh.data("b").at(-1)?.image]).toEqual([0, old]);
});

describe("after data has vanished, a restore", () => {
  async function withEmptyBackupAfter(days: number) {
    const mesh = await stoppedAfterBackup();
    const good = await mesh.call(listAppBackups, WIKI).then(({ items }) => items[0]);
    await mesh.backUp();
    const reports = mesh.node("c").documents.own.collection(repositoriesCollection);
    const loss = {
      lastGood: good?.id,
      at: new Date(Date.parse(good?.at ?? "") + days * 86_400_000).toISOString(),
    };
    for (const report of reports.all())
      await reports.put(report.id, {
        ...report,
        backups: report.backups.map((each, index) => (index === 0 ? { ...each, ...loss } : each)),
      });
    return { good, mesh };
  }

  it("takes the last backup that has it, and says so", async () => {
    const { good, mesh } = await withEmptyBackupAfter(7);
    expect((await mesh.succeed(restoreApp, on("b"))).remarks?.[0]).toContain(
      `from ${good?.at}. Data vanished after that`,
    );
    expect(mesh.data("b").filter(({ node }) => node === "a")).toHaveLength(good?.bytes ?? 0);
  });

  it("asks which backup to take if that is over a week older", async () => {
    const { good, mesh } = await withEmptyBackupAfter(8);
    await expect(mesh.call(restoreApp, on("b"))).rejects.toThrow(`--backup ${good?.id} still has it`);
  });
});

describe("an app on two nodes", () => {
  async function start(): Promise<AppMesh> {
    const labels = { room: "shed" };
    const mesh = await AppMesh.of([{ name: "a", labels }, { name: "b", labels }, "c"]);
    await mesh.up({ files: wikiFiles(), labels: "room=shed" });
    await mesh.backUp();
    return mesh;
  }

  it("cannot be moved", async () => {
    await expect((await start()).call(moveApp, on("c"))).rejects.toThrow(
      refusal("FAILED_PRECONDITION", "several nodes"),
    );
  });

  it.each([
    ["a", ["a", "b"]],
    ["c", ["b", "c"]],
  ])("gets the data of the replaced instance back on %s", async (node, serving) => {
    const mesh = await start();
    if (node === "c") mesh.powerOff("a");
    await mesh.succeed(restoreApp, on(node));
    expect([mesh.serving(), mesh.data(node)[0]?.node]).toEqual([serving, "a"]);
    expect(mesh.record("b")).toMatchObject({
      labels: "room=shed",
      instances: [{ node: idOf("b") }, { node: idOf(node) }],
    });
  });
});

it("restores files whose signature no longer counts only with the emergency kit's key", async () => {
  const mesh = await AppMesh.of();
  mesh.users.setRights("kim", () => true);
  await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { keeper: idOf("c") } }, { user: "kim" });
  await mesh.backUp();
  const backup = (await mesh.call(listAppBackups, WIKI)).items[0]?.id;
  await mesh.up({ files: wikiFiles("2") });
  // A restore makes the app forget its previous revision.
  await mesh.backUp();
  await mesh.succeed(restoreApp, on("a"));
  await mesh.call(stopApp, WIKI);
  mesh.users.setRights("kim", () => false);
  const request = { ...on("c"), backup };
  expect((await mesh.operate(restoreApp, request)).problem?.message).toContain("no valid signature");
  await mesh.succeed(restoreApp, { ...request, key: KIT_KEY });
});
