import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { ImportContext } from "@pi-controller/feature/migration";
import { signRecord } from "@pi-controller/feature/signing";
import { stateMap } from "@pi-controller/feature/state";
import { MemoryDisk, memoryState } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import * as z from "zod";
import { removeBackupTarget } from "../contract/index.ts";
import { targetsCollection } from "../records.ts";
import type { TargetSettings } from "../targets/copy-target.ts";
import { BUCKET, ID, startMesh } from "../targets/targets.fixture.ts";
import { formerSettingsIn, migrateTargets } from "./targets.ts";

const record = { id: ID, home: "node-id-a", site: "" };
const secret = { salt: "5a17", settings: BUCKET, replaces: null };
const token = hash("sha256", canonicalJson({ ...record, secret }));
const secretDigest = hash("sha256", token);
const entry = { record: { ...record, secretDigest }, secret };

/** Upgrades the node `a`, which has a folder, or a shared bucket, as 0.4.0 stored it. */
async function upgrade(settings: TargetSettings = BUCKET) {
  const world = await startMesh("a", "b");
  const { contextOf, mesh } = world;
  const context = contextOf("a");
  const { kind, place } = settings;
  await mesh.stop("a");
  const disk = new MemoryDisk();
  disk.texts.set("backup-targets", JSON.stringify({ [ID]: settings }));
  const openFormer: ImportContext["openFormer"] = ({ name }, format) => {
    const file = { name, backup: { omitted: "derived" }, ifLost: "", whenFull: "refuse" } as const;
    return memoryState({ name: "old", stateFiles: { file } }, disk).open("file", format);
  };
  if (kind !== "folder") await context.state.open("targets", stateMap(z.unknown())).set(ID, entry);
  const listed = { id: ID, kind, place, copies: [], clusterCopies: [], copiedAt: null, problem: null };
  await mesh.node("a").documents.own.collection(targetsCollection).put(ID, listed);
  await migrateTargets({ ...context, openFormer });
  await mesh.start("a");
  const put = (name: string, key: string, value: Record<string, unknown>) =>
    mesh
      .node("b")
      .documents.mesh.collection({ name, schema: z.looseObject({}) })
      .put(key, value);
  async function publish(name: string, signedKind: string, fields: object, changes: object = {}) {
    const signature = await signRecord(
      mesh.caller(),
      hash("sha256", canonicalJson({ kind: signedKind, ...fields })),
    );
    await put(name, ID, { ...fields, signature, ...changes });
  }
  return { ...world, publish, put };
}

it.each([BUCKET, { kind: "folder", place: "/mnt/usb" } as const])(
  "keeps copying to an unsigned $kind target, on its node only",
  async (settings) => {
    const { bucket, cardsWith, copy } = await upgrade(settings);
    await copy(1);
    expect([bucket.writes, cardsWith(settings.place)]).toEqual([[1], ["a"]]);
  },
);

it.each([
  ["gives an approved target's login to a standby", {}, ["a", "b"]],
  ["ignores an approval that a member has changed", { standbys: ["node-id-b"] }, ["a"]],
])("%s", async (_title, changes, holders) => {
  const { cardsWith, copy, publish } = await upgrade();
  await publish(
    "backup-target-approvals",
    "backup target",
    { id: ID, node: record.home, place: BUCKET.place },
    changes,
  );
  await copy();
  expect(cardsWith("first-key")).toEqual(holders);
});

it.each([
  [false, []],
  [true, ["a"]],
])("follows an old removal whose isCancelled is %s", async (isCancelled, holders) => {
  const { cardsWith, copy, publish } = await upgrade();
  const removal = { id: ID, isCancelled, savedAt: "2026-01-01T00:00:00.000Z", version: 1 };
  await publish("backup-target-removals", "backup target removal", removal);
  await copy();
  expect(cardsWith("first-key")).toEqual(holders);
});

it.each([
  ["stops copying to a target that a holder has retired", token, []],
  ["ignores a retirement without the token", secretDigest, [1]],
])("%s", async (_title, given, writes) => {
  const { bucket, copy, put } = await upgrade();
  await put("retired-backup-targets", secretDigest, { token: given });
  await copy(1);
  expect(bucket.writes).toEqual(writes);
});

it("leaves an approved target to its own node when a standby that has listed it is replaced", async () => {
  const { contextOf, copy, mesh, publish } = await upgrade();
  await publish("backup-target-approvals", "backup target", {
    id: ID,
    node: record.home,
    place: BUCKET.place,
  });
  await copy();
  mesh.crash("a");
  await copy(1);
  expect(contextOf("b").documents.own.collection(targetsCollection).get(ID)).toBeDefined();
  const [part] = mesh.peer("b").features.backups.backupParts ?? [];
  const savedOf = (name: string) => part?.ofNode?.({ id: mesh.node(name).id, name });
  expect([await savedOf("a"), await savedOf("b")]).toMatchObject([
    { resources: [{ id: ID, isApproved: true }] },
    { resources: [] },
  ]);
});

it("removes an unsigned target", async () => {
  const { at, cardsWith, copy, mesh } = await upgrade();
  await mesh.call(removeBackupTarget, { id: ID, node: record.home }, { at: "b" });
  await copy();
  expect([cardsWith("first-key"), at("b").all()]).toEqual([[], []]);
});

it("approves an unsigned target that a user adds again", async () => {
  const { add, mesh } = await upgrade();
  await add("a");
  expect(mesh.peer("b").features.backups.approvals.has({ id: ID, node: record.home })).toBe(true);
});

it("reads only the genuine login from an old backup", () => {
  const forged = { ...entry, secret: { ...secret, settings: { ...BUCKET, userName: "thief" } } };
  const read = (copy: object) =>
    formerSettingsIn({ digest: secretDigest, content: btoa(JSON.stringify(copy)) });
  expect([read(entry), read(forged)]).toEqual([BUCKET, undefined]);
});
