import { hash } from "node:crypto";
import { mkdtempSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { canonicalJson, Documents, levelStore } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { MemoryEdits, memoryState, TestSignatures } from "@pi-controller/feature/testing";
import {
  anySize,
  chunksOf,
  contentOf,
  FilesMesh,
  type FilesNode,
  patiently,
} from "@pi-controller/files/testing";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { DeletedBackups, deletionsCollection } from "./deleted-backups.ts";
import { Directory } from "./directory.ts";
import { BackupMaintenance } from "./maintenance.ts";
import { manifest } from "./manifest.ts";
import { type BackupRecord, backupsCollection, targetsCollection } from "./records.ts";
import type { TargetSettings } from "./targets/copy-target.ts";
import { openTarget } from "./targets/open-target.ts";
import { TargetStore } from "./targets/target-store.ts";
import { Targets, type TestedTarget } from "./targets/targets.ts";
// Preloaded: a lazy import takes real time, during which the virtual clock would run ahead.
import "./targets/ssh-target.ts";
import "./targets/target-identity.ts";
import "./targets/target-sync.ts";

const KIT = { recipient: "age1", createdAt: new Date().toISOString(), createdBy: "ada" };
const KEEP = 2;
const SOON = { timeout: 10_000 };
let folder: string;
let mesh: FilesMesh;
let members: string[];
let offline: string[];
let users: TestSignatures;
let nodes: Started[];
let isTimeKnown: boolean;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "pi-controller-upkeep-"));
  mesh = new FilesMesh();
  members = [];
  offline = [];
  isTimeKnown = true;
  nodes = [];
  users = new TestSignatures();
  for (const node of await mesh.startMany(3)) nodes.push(await startNode(node));
});
afterEach(async () => {
  for (const node of nodes) await node.documents.stop();
  await mesh.close();
  rmSync(folder, { recursive: true, force: true });
});

type Started = Awaited<ReturnType<typeof startNode>>;
async function startNode({ gossip, id: self, network, store: files }: FilesNode) {
  const common = { clock: systemClock(), random: seededRandom(1), logger: silentLogger, network, gossip };
  const now = () => common.clock.now();
  const documents = new Documents({
    ...common,
    store: levelStore({ directory: join(folder, self) }),
    reachablePeers: () => network.status().connections.map(({ peer }) => peer),
  });
  await documents.start(new AbortController().signal);
  members.push(self);
  const parts = {
    ...common,
    own: documents.own,
    documentOf: (node: string) => documents.node(node),
    files,
    nodes: {
      self,
      nameOf: (node: string) => node,
      all: () => members,
      isAlive: (node: string) => members.includes(node) && !offline.includes(node),
      memoryBytesOf: () => undefined,
    },
    siteOf: () => "",
    nodeClock: { isKnown: () => isTimeKnown, isSteady: () => isTimeKnown, retentionNow: now },
    now,
  };
  const store = new TargetStore({
    ...parts,
    documents,
    ownEdits: new MemoryEdits(),
    signatures: users.forNode(),
    state: memoryState(manifest),
    trust: { view: { members: new Map(), revocations: new Map() } },
  } as unknown as FeatureContext<typeof manifest>);
  let nextId = 900;
  const targets = new Targets({ openTarget, ...parts, documents, store, newId: () => idOf(nextId++) });
  /** The steps of `addBackupTarget`, for a folder on this node. */
  async function addTarget(settings: TargetSettings): Promise<void> {
    const tested = (await targets.test(settings)) as TestedTarget;
    await store.save({ ...tested, node: self, isApproved: true }, users.signer("ada", { node: self, now }));
    await targets.adopt(tested.id, { isRestored: false, version: 1 });
  }
  const deleted = new DeletedBackups({
    ...parts,
    documents,
    signatures: users.forNode(),
    trust: users,
    sign: (bytes) => Buffer.from(`${self}${hash("sha256", bytes)}`),
    verify: (node, bytes, signature) => `${node}${hash("sha256", bytes)}` === signature.toString(),
  });
  const directory = new Directory({ ...parts, deleted });
  const startMaintenance = (everyHours: number | null = null) =>
    new BackupMaintenance({
      ...parts,
      deleted,
      directory,
      targets,
      accessDigest: async () => "",
      kit: { current: async () => KIT, keep: async () => {} },
      maker: { make: () => Promise.reject(new Error("The disk is full")) },
      schedule: { current: () => ({ everyHours, keep: KEEP }) },
    });
  return {
    self,
    deleted,
    directory,
    documents,
    files,
    addTarget,
    targets,
    startMaintenance,
    maintenance: startMaintenance(),
  };
}

/** The ids of consecutive numbers are dated days apart. */
const idOf = (number: number) => `0${String(number).padStart(3, "0")}AAAAAAAAAAAAAAAAAAAAAA`;

/** Simulates a node making the backup of a day from 1 to 10, and running its trial restore. */
async function make(index: number, number: number, given: Partial<BackupRecord> = {}): Promise<BackupRecord> {
  const node = nodes[index];
  if (node === undefined) throw new Error("There are three");
  const stored = await node.files.add(chunksOf(contentOf(1_000, number)), anySize, patiently());
  const madeAt = new Date(Date.now() - 3_600_000 - (10 - number) * 86_400_000).toISOString();
  const record: BackupRecord = {
    id: idOf(number),
    madeAt,
    by: null,
    ...stored,
    recipient: KIT.recipient,
    summary: { users: [], quotas: [], nodes: [], reservations: 0, clusters: [] },
    trial: { state: "passed", at: madeAt, problem: null },
    ...given,
  };
  await node.documents.own.collection(backupsCollection).put(record.id, record);
  return record;
}

it("keeps backups and their copies when the node that made them is revoked", async () => {
  const [maker, other, last] = nodes;
  const usb = join(folder, "usb");
  await last?.addTarget({ kind: "folder", place: usb });
  const made = [await make(0, 1), await make(0, 2)];
  const rest = [other, last];
  const lookAfter = async () => {
    for (const node of rest) await node?.maintenance.check();
    return rest.map((node) => made.filter(({ sha256 }) => node?.files.has(sha256) === true).length);
  };
  await expect.poll(lookAfter, SOON).toEqual([2, 2]);
  expect(readdirSync(usb)).toHaveLength(2);

  members.splice(members.indexOf(maker?.self ?? ""), 1);
  const listed = async () => {
    expect(await lookAfter()).toEqual([2, 2]);
    return rest.map((node) => node?.directory.all().map(({ id }) => id));
  };
  await expect.poll(listed, SOON).toEqual([
    [idOf(2), idOf(1)],
    [idOf(2), idOf(1)],
  ]);
  expect(readdirSync(usb)).toHaveLength(2);
});

it("copies backups that fail their trials to a target, which keeps the last good one too", async () => {
  const [node] = nodes;
  const usb = join(folder, "usb");
  await node?.addTarget({ kind: "folder", place: usb });
  const { trial } = await make(0, 1);
  for (const number of [2, 3, 4, 5]) {
    await node?.maintenance.check();
    await make(0, number, { trial: { ...trial, state: "failed", problem: "A secret is missing" } });
  }
  await node?.maintenance.check();
  expect(readdirSync(usb).toSorted()).toEqual([1, 4, 5].map((number) => `pi-controller-${idOf(number)}.age`));
});

it("lists a revoked node's backup again while a check is waiting for a slow target", async () => {
  const node = nodes[2] as Started;
  const { id, sha256 } = await make(0, 1);
  await expect.poll(() => node.maintenance.check().then(() => node.files.has(sha256)), SOON).toBe(true);
  const target = Promise.withResolvers<void>();
  const copy = vi.spyOn(node.targets, "copy").mockReturnValue(target.promise);
  node.maintenance.checkSoon();
  await expect.poll(() => copy).toHaveBeenCalled();

  members.shift();
  const checked = node.maintenance.check();
  await expect.poll(() => node.directory.all(), SOON).toMatchObject([{ id, node: node.self }]);
  target.resolve();
  await checked;
  expect(node.files.has(sha256)).toBe(true);
});

it("keeps the newest backup although a stale clock puts it in the future", async () => {
  isTimeKnown = false;
  for (let number = 1; number <= KEEP; number++) await make(0, number);
  const newest = await make(0, KEEP + 1, { madeAt: new Date(Date.now() + 30 * 86_400_000).toISOString() });
  await nodes[0]?.maintenance.check();
  expect(nodes[0]?.files.has(newest.sha256)).toBe(true);
});

it("makes no scheduled backup while the time is unknown", async () => {
  const checkAll = () => Promise.all(nodes.map((node) => node.startMaintenance(1).check()));
  isTimeKnown = false;
  await checkAll();
  isTimeKnown = true;
  await expect(checkAll()).rejects.toThrow("The disk is full");
});

it("recreates a lost copy without waiting for the next backup", async () => {
  const [node] = nodes;
  const usb = join(folder, "usb");
  await node?.addTarget({ kind: "folder", place: usb });
  await make(0, 1);
  await make(0, 2);
  await node?.maintenance.check();
  const files = readdirSync(usb);
  expect(files).toHaveLength(2);

  rmSync(usb, { recursive: true });
  await node?.maintenance.check();
  expect(readdirSync(usb)).toEqual(files);
  expect(node?.targets.all()).toMatchObject([{ copies: 2, problem: null }]);
});

it("copies the existing backups although the scheduled one cannot be made", async () => {
  const [node] = nodes;
  const usb = join(folder, "usb");
  offline = members.slice(1);
  await node?.addTarget({ kind: "folder", place: usb });
  await make(0, 1, { madeAt: new Date(Date.now() - 48 * 3_600_000).toISOString() });
  await expect(node?.startMaintenance(1).check()).rejects.toThrow("The disk is full");
  expect(readdirSync(usb)).toHaveLength(1);
});

it("reports a target whose credentials are lost", async () => {
  const [node] = nodes;
  const record = {
    id: idOf(1),
    kind: "s3",
    place: "https://s3/b",
    clusterCopies: [],
    copies: [],
    copiedAt: null,
    problem: null,
  } as const;
  await node?.documents.own
    .collection(targetsCollection)
    .put(record.id, { ...record, clusterCopies: [], copies: [] });
  await node?.maintenance.check();
  expect(node?.targets.all()).toMatchObject([{ problem: expect.stringContaining("add it again") }]);
});

it("deletes a backup everywhere only if a user signed the deletion", async () => {
  const [maker, other, last] = nodes;
  const usb = join(folder, "usb");
  await last?.addTarget({ kind: "folder", place: usb });
  const made = [await make(0, 1), await make(0, 2)];
  const left = async () => {
    for (const node of nodes) await node.maintenance.check();
    const copies = nodes.map((node) => made.filter(({ sha256 }) => node.files.has(sha256)).length);
    return [...copies, readdirSync(usb).length];
  };
  await expect.poll(left, SOON).toEqual([2, 2, 2, 2]);
  const [{ bytes, sha256 }] = made as [BackupRecord];
  const backup = { id: idOf(1), files: [{ bytes, sha256 }] };
  const claim = { deletedAt: new Date().toISOString(), deletedBy: "ada", signature: "forged" };
  await other?.documents.mesh
    .collection(deletionsCollection)
    .put(idOf(2), { ...backup, ...claim, id: idOf(2) });
  expect(await left()).toEqual([2, 2, 2, 2]);
  await other?.deleted.delete(backup, users.signer("ada"));
  await expect.poll(left, SOON).toEqual([1, 1, 1, 1]);
  expect(maker?.documents.own.collection(backupsCollection).all()).toMatchObject([{ id: idOf(2) }]);
});

it("accepts a deletion signed with a revoked token only if a node witnessed it earlier", async () => {
  const [maker, other, late] = nodes as [Started, Started, Started];
  const made = [await make(0, 1), await make(0, 2)];
  const left = async (...some: readonly Started[]) => {
    for (const { maintenance } of some) await maintenance.check();
    return some.map(({ files }) => made.filter(({ sha256 }) => files.has(sha256)).length);
  };
  await expect.poll(() => left(maker, other, late), SOON).toEqual([2, 2, 2]);
  const [first, second] = made.map(({ bytes, id, sha256 }) => ({ id, files: [{ bytes, sha256 }] }));
  const byAda = users.signer("ada");
  if (first !== undefined) await maker.deleted.delete(first, byAda);
  await expect.poll(() => left(maker), SOON).toEqual([1]);
  users.setProblem("ada", "credential-revoked");
  // This node was offline, so it has only the file of a backup that is no longer listed.
  const back = { ...late, maintenance: late.startMaintenance() };
  await expect.poll(() => late.directory.all().map(({ id }) => id), SOON).toEqual([idOf(2)]);
  await expect.poll(() => left(back), SOON).toEqual([1]);
  // Someone who steals the token can backdate the deletion.
  const files = second?.files ?? [];
  const digest = hash("sha256", canonicalJson({ kind: "deletion of a backup", id: idOf(2), files }));
  const claim = { deletedAt: new Date().toISOString(), deletedBy: "ada", signature: `ada/${digest}` };
  await other.documents.mesh.collection(deletionsCollection).put(idOf(2), { id: idOf(2), files, ...claim });
  expect(await left(maker, other, back)).toEqual([1, 1, 1]);
});

it("does not let a hostile member's records prune the last good backup or other files", async () => {
  const [, honest, hostile] = nodes;
  const release = await honest?.files.add(chunksOf(contentOf(5_000, 99)), anySize, patiently());
  const [old, good] = [await make(1, 1), await make(1, 2)];
  const years = new Date(Date.now() + 1e11).toISOString();
  for (let number = 3; number < 6; number++) await make(2, number);
  await make(2, 6, { madeAt: years, sha256: release?.sha256 ?? "" });
  const has = ({ sha256 }: { sha256: string }) => honest?.files.has(sha256);
  // As if it had made the good one later, and then withdrawn it.
  await hostile?.documents.own
    .collection(backupsCollection)
    .put(idOf(7), { ...good, id: idOf(7), madeAt: new Date().toISOString() });
  await expect.poll(() => honest?.directory.all().length, SOON).toBe(7);
  await honest?.maintenance.check();
  for (const id of [idOf(6), idOf(7)]) await hostile?.documents.own.collection(backupsCollection).delete(id);
  await expect.poll(() => honest?.directory.all().some(({ id }) => id === idOf(6)), SOON).toBe(false);
  await honest?.maintenance.check();
  expect([old, good, release].map((file) => file && has(file))).toEqual([false, true, true]);
});

it("refuses to remove another node's target, and names that node", async () => {
  const [owner, other] = nodes as [Started, Started];
  await owner.addTarget({ kind: "folder", place: join(folder, "usb") });
  await expect.poll(() => other.targets.all(), SOON).toHaveLength(1);
  await expect(other.targets.requireOwn(idOf(900))).rejects.toMatchObject({
    code: "NOT_FOUND",
    message: expect.stringContaining(`belongs to ${owner.self}`),
  });
});

it("reports a problem for the targets of a node that is down", async () => {
  const [owner, other] = nodes as [Started, Started];
  await owner.addTarget({ kind: "folder", place: join(folder, "usb") });
  await expect.poll(() => other.targets.all(), SOON).toMatchObject([{ problem: null }]);
  offline = [owner.self];
  expect(other.targets.all()).toMatchObject([{ problem: expect.stringContaining("is down") }]);
});

it("reports a target that was lost with its revoked node", async () => {
  const [owner, other] = nodes as [Started, Started];
  await owner.addTarget({ kind: "folder", place: join(folder, "usb") });
  await expect.poll(() => other.targets.all(), SOON).toHaveLength(1);
  await other.maintenance.check();
  members.splice(members.indexOf(owner.self), 1);
  await other.maintenance.check();
  expect(other.targets.removalProblem()).toContain("usb gets no more backups");
});

it("rejects a duplicate folder target, however its path is written", async () => {
  const [{ addTarget, targets }] = nodes as [Started];
  const usb = join(folder, "usb");
  const add = (place: string) => addTarget({ kind: "folder", place });
  await add(usb);
  symlinkSync(usb, join(folder, "link"));
  for (const place of [`${usb}/`, join(folder, "link")]) {
    await expect(add(place)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
  }
  expect(targets.all()).toHaveLength(1);
});

it("requires a target's drive to be mounted for every folder under its mount point", async () => {
  const [{ addTarget, documents, targets, maintenance }] = nodes as [Started];
  const drive = join(folder, "drive");
  await addTarget({ kind: "folder", place: drive });
  const record = {
    id: idOf(1),
    kind: "folder",
    place: join(drive, "one"),
    copiedAt: null,
    problem: null,
  } as const;
  await documents.own
    .collection(targetsCollection)
    .put(record.id, { ...record, clusterCopies: [], copies: [], mountPoint: drive });
  const notMounted = `nothing is mounted at ${drive}`;
  for (const name of ["one", "two"]) {
    await expect(addTarget({ kind: "folder", place: join(drive, name) })).rejects.toThrow(notMounted);
  }
  await make(0, 1);
  await maintenance.check();
  expect(targets.all().find(({ place }) => place === drive)?.problem).toContain(notMounted);
  expect(readdirSync(drive)).toEqual([]);
  await addTarget({ kind: "folder", place: `${drive}-2` });
});

it("remembers why a scheduled backup failed, until another node has made one", async () => {
  const all = nodes.map(({ startMaintenance }) => startMaintenance(24));
  const failures = async (): Promise<string[]> => {
    await Promise.allSettled(all.map((each) => each.check()));
    return all.flatMap(({ failure }) => failure ?? []);
  };
  expect(await failures()).toEqual(["The disk is full"]);
  await make(0, 10);
  await expect.poll(failures, SOON).toEqual([]);
});
