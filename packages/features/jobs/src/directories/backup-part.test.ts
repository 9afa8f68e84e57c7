import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupPart } from "@pi-controller/feature/backup";
import {
  applyAll,
  openedAt,
  type RequestOverrides,
  restoreRequest,
  savedBy,
  TestMesh,
} from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { manifest } from "../manifest.ts";
import type { SavedDirectory } from "./backup-part.ts";
import { directoriesFeature } from "./feature.ts";
// The feature imports these on first use, which would count against a request's deadline.
import "./create-directories.ts";
import "./own-archives.ts";

const KIB = 1024;

/** pi-a makes and restores the backups, pi-b has the directories, and pi-c takes its place. */
async function createMesh() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ directories: directoriesFeature(context) }),
  });
  await mesh.add(...["pi-a", "pi-b", "pi-c"].map((name, index) => ({ name, id: sampleNodeId(index + 1) })));
  const partAt = (name: string) =>
    mesh.peer(name).features.directories.backupParts[0] as Required<BackupPart<SavedDirectory[]>>;
  const fileOf = (node: string, job: string) =>
    join(mesh.peer(node).contextOf(manifest).paths.directory, "directories", `${job}.ada`, "data");
  /** tar takes real time, during which the virtual clock must not run away. */
  async function slowly<Result>(work: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    void work.then(settle, settle);
    await vi.waitUntil(() => mesh.clock.advance(1).then(() => isSettled), { interval: 5, timeout: 60_000 });
    return work;
  }
  async function requestWith(overrides: RequestOverrides = {}) {
    const secrets = openedAt(mesh.node("pi-b"));
    const caller = { calls: mesh.peer("pi-a").dispatcher, context: mesh.caller({ at: "pi-a" }) };
    return restoreRequest(caller, { "pi-b": mesh.node("pi-c").id }, { secrets, ...overrides });
  }
  const part = partAt("pi-a");
  return {
    fileOf,
    mesh,
    part,
    slowly,
    save: () => slowly(savedBy(part)),
    write: (job: string, content: string | Buffer): void => {
      mkdirSync(join(fileOf("pi-b", job), ".."), { recursive: true });
      writeFileSync(fileOf("pi-b", job), content);
    },
    differencesOf: async (saved: SavedDirectory[], overrides?: RequestOverrides) =>
      (await part.compare(saved, await requestWith(overrides))).differences,
    remarksOn: (saved: SavedDirectory[], occasion: "replacement" | "restore") =>
      part.remarks(
        saved,
        restoreRequest({ calls: mesh.peer("pi-a").dispatcher, context: mesh.caller() }, {}, { occasion }),
      ),
  };
}

it("gives a node's successor a directory that is larger than a call", async () => {
  const { differencesOf, fileOf, save, slowly, write } = await createMesh();
  const photo = randomBytes(900 * KIB);
  write("camera", photo);
  await slowly(applyAll(await differencesOf(await save())));
  expect(readFileSync(fileOf("pi-c", "camera")).equals(photo)).toBe(true);
});

it("encrypts the files with another key once the emergency kit is replaced", async () => {
  const { differencesOf, mesh, save, write } = await createMesh();
  write("sync", "token");
  await save();
  const secrets = openedAt(mesh.node("pi-b"));
  mesh.peer("pi-b").recoveryKeys.replaceKit("second kit");
  const saved = await save();
  expect(await differencesOf(saved, { secrets })).toMatchObject([
    { problem: expect.stringContaining("lacks the key") },
  ]);
  expect(await differencesOf(saved)).toEqual([expect.not.objectContaining({ problem: expect.anything() })]);
});

it("opens the files only with the key that their node has sealed", async () => {
  const { differencesOf, mesh, part, save, write } = await createMesh();
  write("sync", "token");
  const saved = await save();
  expect([openedAt(mesh.node("pi-a")), part.secrets.neededBy(saved).length]).toEqual([[], 1]);
  expect(await differencesOf(saved, { secrets: [] })).toMatchObject([
    { name: "pi-b:sync", problem: expect.stringContaining("lacks the key") },
  ]);
});

it("names a directory that is too large, and the largest of those that do not fit together", async () => {
  const { remarksOn, save, write } = await createMesh();
  write("video", randomBytes(1_100 * KIB));
  write("a-large", randomBytes(950 * KIB));
  for (const job of ["b", "c", "d", "e"]) write(job, randomBytes(900 * KIB));
  expect(remarksOn(await save(), "restore")).toEqual([
    expect.stringMatching(/up to 1 MiB each and 4 MiB in all.*: pi-b:a-large, pi-b:video\.$/),
  ]);
});

it("names the directories of a node that is down", async () => {
  const { mesh, remarksOn, save, write } = await createMesh();
  write("counter", "7");
  await save();
  await mesh.clock.advance(5_000);
  await mesh.stop("pi-b");
  await mesh.clock.advance(60_000);
  const saved = await save();
  expect(remarksOn(saved, "restore")).toEqual([
    expect.stringMatching(/could not be read.*: pi-b:counter\.$/),
  ]);
  // Otherwise this would count as the last backup with that node's files.
  expect(JSON.stringify(saved)).not.toContain(mesh.node("pi-b").id);
});

it("gives a replacement the command that restores the files", async () => {
  const { mesh, part, remarksOn, save, write } = await createMesh();
  write("counter", "7");
  await save();
  await mesh.clock.advance(5_000);
  expect(remarksOn(await part.ofNode(mesh.node("pi-b")), "replacement")).toEqual([
    expect.stringMatching(/pictl backups restore-part ID job-directories --names pi-b:counter$/),
  ]);
});

it("says how to restore the files to a successor that has kept its own name", async () => {
  const { differencesOf, save, write } = await createMesh();
  write("counter", "7");
  expect(await differencesOf(await save(), { successorOf: () => undefined })).toMatchObject([
    { problem: expect.stringContaining("Give its name to the node that should get the files") },
  ]);
});

it("leaves the directories alone after new keys", async () => {
  const { differencesOf, save, write } = await createMesh();
  write("counter", "7");
  expect(await differencesOf(await save(), { occasion: "new-keys" })).toEqual([]);
});

it("refuses a user without the right to jobs' directories", async () => {
  const { differencesOf, mesh, save, slowly, write } = await createMesh();
  write("counter", "7");
  mesh.users.setRights("eve", ({ resource }) => resource !== "job-directories");
  const differences = await differencesOf(await save(), { context: mesh.caller({ user: "eve" }) });
  await expect(slowly(applyAll(differences))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});
