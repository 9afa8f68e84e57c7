import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedStore } from "@pi-controller/document/simulated";
import { MemoryDisk, memoryState, TestSignatures } from "@pi-controller/feature/testing";
import { FilesMesh } from "@pi-controller/files/testing";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import type { BackupSchedule } from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { MESH, scheduleCollection, signedScheduleCollection } from "./records.ts";
import { Schedule } from "./schedule.ts";

const DAILY = { everyHours: 24, keep: 14 };
const HOURLY = { everyHours: 1, keep: 48 };
const NEVER = { everyHours: null, keep: 2 };

const admin = { signIntent: async (digest: string) => `ada/${digest}` };
const withoutKey = {
  signIntent: () => Promise.reject(new MeshError("PERMISSION_DENIED", "This login cannot sign")),
};

/** One mesh document, shared by any number of nodes. */
async function startMesh(members: readonly string[] = ["a", "b"]) {
  const clock = new VirtualClock();
  const common = { clock, random: seededRandom(1), logger: silentLogger };
  const disk = new SimulatedDisk(common);
  const mesh = new FilesMesh();
  const [peer] = await mesh.startMany(1);
  if (peer === undefined) throw new Error("One was started");
  const documents = new Documents({
    network: peer.network,
    gossip: peer.gossip,
    ...common,
    store: new SimulatedStore({ disk }),
    reachablePeers: () => [],
  });
  await documents.start(new AbortController().signal);
  const disks = new Map<string, MemoryDisk>();
  const users = new TestSignatures();
  const running: Schedule[] = [];
  onTestFinished(async () => {
    for (const schedule of running) await schedule.stop();
    await documents.stop();
    await mesh.close();
  });
  const start = async (name: string, synced = new Promise<void>(() => {})) => {
    if (!disks.has(name)) disks.set(name, new MemoryDisk());
    const schedule = new Schedule({
      ...common,
      documents,
      meshSync: { wasLost: true, synced },
      nodes: { all: () => members },
      signatures: users.forNode(),
      trust: users,
      calls: { call: () => Promise.reject(new Error("There are no procedures")) },
      state: memoryState(manifest, disks.get(name)),
      now: () => clock.now(),
    });
    await schedule.file.load();
    await schedule.start();
    running.push(schedule);
    return schedule;
  };
  const putUnsigned = (schedule: BackupSchedule) =>
    documents.mesh.collection(scheduleCollection).put(MESH, schedule);
  return { putUnsigned, signed: documents.mesh.collection(signedScheduleCollection), start };
}

describe("the backup schedule", () => {
  it("applies a change that was signed on any node", async () => {
    const { start } = await startMesh();
    const [one, other] = [await start("a"), await start("b")];
    await one.set(NEVER, admin);
    expect(one.current()).toEqual(NEVER);
    await expect.poll(() => other.current()).toEqual(NEVER);
  });

  it("is not turned off or shortened by an unsigned or forged record, even after a restart", async () => {
    const { putUnsigned, signed, start } = await startMesh();
    const node = await start("a");
    await putUnsigned(NEVER);
    await signed.put(MESH, { schedule: NEVER, version: Number.MAX_SAFE_INTEGER, signature: "forged" });
    await node.stop();
    expect([node.current(), (await start("a")).current()]).toEqual([DAILY, DAILY]);
  });

  it("is not rolled back to an earlier signed schedule or to the default", async () => {
    const { putUnsigned, signed, start } = await startMesh();
    const node = await start("a");
    await node.set(NEVER, admin);
    const earlier = signed.all();
    await node.set(HOURLY, admin);
    await putUnsigned(NEVER);
    for (const record of earlier) await signed.put(MESH, record);
    expect((await start("a")).current()).toEqual(HOURLY);
    await signed.delete(MESH);
    expect((await start("a")).current()).toEqual(HOURLY);
  });

  it("is written back to the document if a member deletes it", async () => {
    const { signed, start } = await startMesh();
    const before = await start("a");
    await before.set(HOURLY, admin);
    await before.stop();
    await signed.delete(MESH);
    await start("a");
    expect((await start("b")).current()).toEqual(HOURLY);
  });

  it("keeps the unsigned schedule that it finds at its first start", async () => {
    const { putUnsigned, start } = await startMesh();
    await putUnsigned(NEVER);
    expect((await start("a")).current()).toEqual(NEVER);
  });

  it("is adopted by a node that joins the mesh", async () => {
    const { putUnsigned, start } = await startMesh();
    const synced = Promise.withResolvers<void>();
    const node = await start("a", synced.promise);
    await putUnsigned(NEVER);
    synced.resolve();
    await expect.poll(() => node.current()).toEqual(NEVER);
  });

  it("needs a signature to reduce backups, except in a single-node mesh", async () => {
    const node = await (await startMesh()).start("a");
    await node.set(HOURLY, withoutKey);
    await expect(node.set(NEVER, withoutKey)).rejects.toThrow("cannot sign");
    expect(node.current()).toEqual(HOURLY);
    const alone = await (await startMesh(["a"])).start("a");
    await alone.set(NEVER, withoutKey);
    expect(alone.current()).toEqual(NEVER);
  });
});
